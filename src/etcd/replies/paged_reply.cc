#include "etcd/replies/paged_reply.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "base/check.h"
#include "etcd/ranges/record_list.h"
#include "etcd/replies/layout.h"
#include "etcd/replies/pacer.h"
#include "etcd/services/translation.h"

namespace kvbus::etcd {
namespace {

// No client takes this code for a refusal, or repeats the call because of it.
Status applied_without_reply(Revision revision, const Status& why) {
    return {GrpcCode::unknown, "kvbus: the write was applied at revision " + std::to_string(revision.value) +
                                   ", but the records of its reply cannot be returned: " + why.text};
}

class PagedReply final : public Handler {
  public:
    PagedReply(Call& call, ReplyPlan plan, RevisionPin pin)
        : call_(call), plan_(std::move(plan)), pin_(std::move(pin)), pacer_(call) {
        for (ReplyPlan::List& list : plan_.lists)
            lists_.emplace_back(std::move(list.selection), call.gateway().shared.sort_bytes);
    }

    void drained() override {
        if (pacer_.has_output()) return send();
        measure();
    }

    void tick(Instant now) override {
        // The keys of a sorted range take memory that other clients may need.
        const bool is_in_the_way = call_.gateway().shared.sort_bytes.is_scarce() &&
                                   std::ranges::any_of(lists_, &RecordList::is_sorted);
        if (pacer_.is_stalled(now) && (is_in_the_way || !pacer_.awaits_client()))
            return fail(errors::timed_out);
        if (pacer_.take_renewal(now)) pin_.renew();
        drained();
    }

    void abandoned() override { pin_.end(); }
    [[nodiscard]] bool delay_stop() override { return true; }

  private:
    void measure() {
        for (; next_ < lists_.size() && lists_[next_].is_measured(); ++next_)
            add_gap(plan_.lists[next_], lists_[next_]);
        if (next_ == lists_.size()) return begin();
        const std::size_t bytes = pacer_.begin_page();
        if (bytes == 0) return;
        lists_[next_].measure_page(pin_, bytes, [this](const std::optional<Status>& failure) {
            pacer_.end_page();
            if (failure) return fail(*failure);
            measure();
        });
    }

    void add_gap(const ReplyPlan::List& planned, const RecordList& list) {
        gaps_.push_back({planned.owner, planned.field, list.size(), list.bytes()});
        auto* range = dynamic_cast<pb::RangeReply*>(planned.owner);
        if (range == nullptr) return;
        range->set_more(list.summary().more);
        if (plan_.header->revision() != 0) return;
        plan_.header->set_revision(signed_of(list.summary().header.revision));
        range->set_count(static_cast<std::int64_t>(list.summary().count));
    }

    // The text before the first list waits for that list's first page, so that a failure is a plain error.
    void begin() {
        KV_CHECK(gaps_.size() == lists_.size(), "all lists are measured before the reply begins");
        if (layout_.bytes == 0) {
            std::size_t bytes = 0;
            for (const Gap& gap : gaps_)
                bytes += gap.bytes;
            if (bytes > large_reply_bytes_max) return fail(reply_too_large);
            call_.ticket().note_reply(bytes);
            call_.output().complete(*plan_.header);
            layout_ = lay_out(*plan_.reply, gaps_, call_.is_grpc());
            text_ = std::move(layout_.texts.front());
        }
        send();
    }

    void send() {
        for (; sent_ < lists_.size() && lists_[sent_].is_read(); ++sent_) {
            text_ += layout_.texts[sent_ + 1];
            is_within_list_ = false;
        }
        if (sent_ == lists_.size()) return complete();
        RecordList& list = lists_[sent_];
        const std::size_t bytes = pacer_.begin_page(list.bytes() / list.size());
        if (bytes == 0) return;
        list.read_page(pin_, bytes, [this](OrStatus<std::vector<KeyValue>> page) {
            pacer_.end_page();
            if (const auto* failure = std::get_if<Status>(&page)) return fail(*failure);
            send_page(std::get<0>(page));
            send();
        });
    }

    void send_page(std::span<KeyValue> records) {
        if (records.empty()) return;
        if (lists_.size() == 1 && !lists_.front().is_sorted()) pin_.skip_to(records.back().key);
        const std::string text = encode_elements(records, gaps_[sent_].field, call_.is_grpc());
        const bool drops_comma = !std::exchange(is_within_list_, true) && !call_.is_grpc();
        send_text();
        call_.output().send_encoded(std::string_view(text).substr(drops_comma ? 1 : 0));
    }

    void send_text() {
        if (!pacer_.has_output()) call_.output().begin_message();
        pacer_.note_output();
        call_.output().send_encoded(std::exchange(text_, {}));
    }

    void complete() {
        pin_.end();
        send_text();
        call_.output().end_message();
        call_.finish({});
    }

    void fail(const Status& why) {
        pin_.end();
        call_.finish(plan_.applied_at ? applied_without_reply(plan_.applied_at, why) : why);
    }

    Call& call_;
    ReplyPlan plan_;
    RevisionPin pin_;
    Pacer pacer_;
    std::deque<RecordList> lists_;
    std::vector<Gap> gaps_;  // One for each list that is measured.
    Layout layout_;
    std::string text_;      // Text to send before the next record.
    std::size_t next_ = 0;  // Index of the list that is being measured.
    std::size_t sent_ = 0;  // Number of lists that are sent.
    bool is_within_list_ = false;
};

}  // namespace

void answer_in_pages(Call& call, ReplyPlan plan, const RevisionPin& pin) {
    call.continue_with(std::make_unique<PagedReply>(call, std::move(plan), pin)).drained();
}

}  // namespace kvbus::etcd
