// A history on disk that keeps what it is given, and answers what the test says.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "base/overloaded.h"
#include "node/history/history_store.h"

namespace kvbus::node::testing {

class ScriptedHistory final : public HistoryStore {
  public:
    [[nodiscard]] Revision end_at_start() const override { return end; }
    [[nodiscard]] std::chrono::milliseconds time_of_day() const override { return time; }
    [[nodiscard]] std::uint64_t block_bytes_max() const override { return 0; }
    [[nodiscard]] bool takes_block() const override { return !is_full; }
    void append(wire::HistoryBlock block) override { blocks.push_back(std::move(block)); }
    void ask(HistoryQuery query) override {
        const Overloaded answer{[&](const wire::DiskHistoryRequest&) -> HistoryAnswer { return {changes}; },
                                [&](TimesFrom) -> HistoryAnswer { return {spans}; },
                                [&](TimesAround) -> HistoryAnswer { return {spans}; },
                                [](EraseBefore) -> HistoryAnswer { return {std::monostate{}}; },
                                [&](FindMissing) -> HistoryAnswer { return {missing}; },
                                [&](const wire::HistoryRequest& request) -> HistoryAnswer {
                                    wire::HistoryPiece piece = offered;
                                    piece.id += request.id;
                                    return {piece};
                                },
                                [&](const StorePiece&) -> HistoryAnswer { return {outcome}; },
                                [](SyncFiles synced) -> HistoryAnswer { return {synced}; }};
        answers_.push_back(std::visit(answer, query));
        queries.push_back(std::move(query));
    }
    [[nodiscard]] std::vector<HistoryAnswer> take_answers() override {
        return is_stalled ? std::vector<HistoryAnswer>{} : std::exchange(answers_, {});
    }
    void erase(const machine::Erasures& given) override { erasures = given; }
    [[nodiscard]] std::uint64_t files_to_erase(std::uint64_t /*erasures*/) const override { return 0; }
    [[nodiscard]] std::uint64_t losses() const override { return loss_count; }
    [[nodiscard]] std::uint64_t bytes() const override { return 0; }
    void leave_free(std::uint64_t /*bytes*/, bool /*is_urgent*/) override {}

    template <class Query>
    [[nodiscard]] std::vector<Query> asked() const {
        std::vector<Query> all;
        for (const HistoryQuery& query : queries)
            if (const auto* wanted = std::get_if<Query>(&query)) all.push_back(*wanted);
        return all;
    }

    // What it answers.
    Revision end;
    std::chrono::milliseconds time = std::chrono::hours{1000};
    wire::DiskHistoryReply changes;
    std::vector<wire::TimeSpan> spans;
    std::vector<wire::MissingHistory> missing;
    wire::HistoryPiece offered;  // Its id is added to the request's.
    PieceOutcome outcome = PieceOutcome::rejected;
    std::uint64_t loss_count = 0;
    bool is_stalled = false;  // No answer is ready.
    bool is_full = false;     // It takes no block.

    // What it was given.
    std::vector<wire::HistoryBlock> blocks;
    std::vector<HistoryQuery> queries;
    machine::Erasures erasures;

  private:
    std::vector<HistoryAnswer> answers_;
};

}  // namespace kvbus::node::testing
