#include "etcd/ranges/record_list.h"

#include <memory>
#include <utility>

#include "base/check.h"
#include "etcd/replies/layout.h"

namespace kvbus::etcd {
namespace {

// Bytes of a node of the set, and of the allocator's headers.
constexpr std::size_t sorted_entry_overhead = 80;
constexpr std::size_t sorted_page_keys_max = 64;  // Each key is a request of its own.
constexpr KnownError sort_memory_exhausted{GrpcCode::resource_exhausted,
                                           "kvbus: the keys of sorted ranges exceed max-reply-memory; give a "
                                           "limit, sort by key, or raise that setting"};
constexpr KnownError records_changed{GrpcCode::internal, "kvbus: the records of the reply have changed"};

}  // namespace

RecordList::RecordList(Selection selection, Quota& sort_memory)
    : selection_(std::move(selection)), sort_memory_(sort_memory), sorted_bytes_(sort_memory) {}

// --- the first pass ----------------------------------------------------------------------------------------

KeyOrderPages RecordList::first_pass() const {
    if (!is_sorted()) return {selection_, true};
    Selection all = selection_;
    GetOptions& options = all.options;
    // With a target but no order, etcd sorts only the records that the limit has fetched.
    const bool takes_first =
        options.sort_order == SortOrder::none && !machine::has_filter(options) && options.limit != 0;
    options.limit = takes_first ? options.limit + 1 : 0;
    const bool needs_values = options.sort_target == SortTarget::value;
    options.keys_only = options.keys_only && !needs_values;
    return {all, !needs_values};
}

void RecordList::measure_page(RevisionPin& pin, std::size_t bytes, OnMeasured done) {
    KV_CHECK(!is_measured_, "the first pass runs once");
    if (!pass_) pass_ = first_pass();
    const PageRequest request = pass_->request();
    pin.read(request, bytes, [this, &pin, at = request.options.revision, done = std::move(done)](auto& page) {
        if (!pass_->accept(page)) return done(std::nullopt);
        if (!page) return done(status_of(page.error()));
        const Revision read_at = at ? at : page->header.revision;
        if (!selection_.view.before) {
            selection_.view.before = read_at;
            summary_ = pass_->summary();
            pin.narrow(read_at, read_at);
        }
        const std::optional<Status> failure = add(page->kvs, read_at);
        if (!is_sorted()) summary_.more = pass_->summary().more;
        is_measured_ = pass_->is_done();
        if (is_measured_) pass_.reset();
        done(failure);
    });
}

std::optional<Status> RecordList::add(std::vector<KeyValue>& records, Revision read_at) {
    const GetOptions& options = selection_.options;
    for (KeyValue& record : records) {
        const std::size_t bytes =
            grpc_bytes_of(record, options.keys_only ? 0 : pass_->value_bytes_of(record));
        ++size_;
        bytes_ += bytes;
        if (!is_sorted()) continue;
        if (options.sort_target != SortTarget::value) std::string().swap(record.value);
        sorted_bytes_.set(sorted_bytes_.amount() + client::memory_of(record) + sorted_entry_overhead);
        sorted_.insert({std::move(record), read_at, bytes});
        if (options.limit == 0 || size_ <= options.limit) continue;
        --size_;
        bytes_ -= take(std::prev(sorted_.end())).bytes;
        summary_.more = true;
    }
    if (is_sorted() && sort_memory_.is_exhausted()) return sort_memory_exhausted;
    if (!is_sorted() && bytes_ > large_reply_bytes_max) return reply_too_large;
    return std::nullopt;
}

RecordList::Sorted RecordList::take(std::set<Sorted, InOrder>::iterator entry) {
    sorted_bytes_.set(sorted_bytes_.amount() - client::memory_of(entry->record) - sorted_entry_overhead);
    return std::move(sorted_.extract(entry).value());
}

// --- the second pass ---------------------------------------------------------------------------------------

void RecordList::read_page(const RevisionPin& pin, std::size_t bytes, OnPage done) {
    KV_CHECK(is_measured_, "the second pass follows the first");
    if (is_sorted()) return read_sorted(pin, bytes, std::move(done));
    if (!pass_) pass_.emplace(selection_, false);
    if (pass_->is_done()) return done(records_changed);
    pin.read(pass_->request(), bytes, [this, done = std::move(done)](Result<GetResult>& page) {
        if (!pass_->accept(page)) return done({});
        if (!page) return done(status_of(page.error()));
        done(count_as_read(std::move(page->kvs)));
    });
}

// Records that need no value are read again too, so that every page waits for its turn in the event loop.
void RecordList::read_sorted(const RevisionPin& pin, std::size_t bytes, OnPage done) {
    struct Page {
        OnPage done;
        std::vector<KeyValue> records{};
        std::size_t awaited = 0;
    };
    const auto page = std::make_shared<Page>(Page{std::move(done)});
    for (std::size_t taken = 0; !sorted_.empty() && taken < bytes && page->awaited < sorted_page_keys_max;) {
        Sorted next = take(sorted_.begin());
        taken += next.bytes;
        page->records.emplace_back();
        const GetOptions options{
            .serializable = true, .keys_only = selection_.options.keys_only, .revision = next.read_at};
        pin.read({std::move(next.record.key), options, false, true}, 0,
                 [this, page, at = page->awaited++](Result<GetResult>& found) {
                     if (!found) return page->done(status_of(found.error()));
                     if (!found->kvs.empty()) page->records[at] = std::move(found->kvs.front());
                     if (--page->awaited == 0) page->done(count_as_read(std::move(page->records)));
                 });
    }
}

OrStatus<std::vector<KeyValue>> RecordList::count_as_read(std::vector<KeyValue> records) {
    std::size_t bytes = 0;
    for (const KeyValue& record : records)
        bytes += grpc_bytes_of(record, record.value.size());
    if (records.size() > size_ || bytes > bytes_ || (records.size() == size_) != (bytes == bytes_))
        return records_changed;
    size_ -= records.size();
    bytes_ -= bytes;
    if (is_read()) pass_.reset();
    return records;
}

}  // namespace kvbus::etcd
