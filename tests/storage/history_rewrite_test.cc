// Copies of the history on disk between members, and erasures, against the model.
#include <fcntl.h>

#include "storage/history_member.h"

namespace kvbus::storage::history_testing {
namespace {

using MissingKind = wire::MissingHistory::Kind;

void write_and_record(Member& member, int writes) {
    for (int step = 0; step < writes; ++step) {
        member.write();
        member.turn(milliseconds(member.random.below(1500)));
    }
    member.record_all();
}

// The member gets these writes by a snapshot, whose MVCC history has the last `held` of them.
void catch_up(Member& member, int writes, int held) {
    member.machine.retain_unrecorded_events_from(machine::EventPosition::none());
    for (int step = 0; step < writes; ++step) {
        if (step == writes - held) member.compact();
        member.write();
    }
    member.recorder->note_time(member.now, member.machine.revision(), false);
    member.record_all();
}

node::PieceOutcome copy_excerpt(Member& to, Member& from, wire::MissingHistory missing) {
    for (std::uint64_t offset = 0;;) {
        const wire::HistoryRequest request{1, missing, offset, to.random.between(1, 3000)};
        const wire::HistoryPiece piece = from.store->exchange.read(request);
        if (piece.bytes.empty()) return node::PieceOutcome::rejected;
        to.store->reader.release();
        const node::PieceOutcome outcome = to.store->exchange.store(
            {request, piece, {}}, to.store->eraser.erasures(), to.store->bounds, to.clock);
        if (outcome != node::PieceOutcome::needs_more) return outcome;
        missing = {missing.kind, piece.first, piece.end};
        offset += piece.bytes.size();
    }
}

// As node::HistoryCopier does. Returns the number of excerpts.
int copy_all(Member& to, Member& from, double crash_chance = 0) {
    int excerpts = 0;
    const auto is_copied = [&](const wire::MissingHistory& missing) {
        return copy_excerpt(to, from, missing) == node::PieceOutcome::complete;
    };
    while (std::ranges::any_of(to.store->exchange.missing(to.store->recorded_end), is_copied) &&
           ++excerpts < 1000)
        if (to.random.chance(crash_chance)) to.start();
    EXPECT_LT(excerpts, 1000) << "the copy does not end";
    return excerpts;
}

std::uint64_t lacking(Member& member) {
    return member.read_and_compare(Revision{2}, member.machine.revision());
}

std::uint64_t untimed(Member& member) {
    std::uint64_t count = 0;
    for (Revision revision{2}; revision <= member.machine.revision(); ++revision.value)
        count += member.store->reader.times_from(revision).empty() ? 1 : 0;
    return count;
}

TEST(HistoryCopy, FillsGapsAndTimesThroughAChainOfMembers) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        SCOPED_TRACE(seed);
        Member first(seed), second(seed), third(seed);
        first.store->bounds.bytes_max = second.store->bounds.bytes_max = 60'000;
        write_and_record(first, 200);
        catch_up(second, 60, 20);
        write_and_record(second, 60);
        catch_up(second, 80, static_cast<int>(seed % 3) * 30 + 1);
        ASSERT_GT(lacking(second), 0U);
        EXPECT_GT(copy_all(second, first, 0.3), 2);
        EXPECT_EQ(lacking(second), 0U);
        EXPECT_EQ(untimed(second), 0U);
        write_and_record(second, 20);

        catch_up(third, 220, seed % 2 == 0 ? 220 : 10);
        copy_all(third, second);
        write_and_record(third, 10);
        third.start();
        EXPECT_EQ(lacking(third), 0U);
        EXPECT_EQ(untimed(third), 0U);
        EXPECT_THAT(third.store->exchange.missing({}), testing::IsEmpty());
    }
}

TEST(HistoryCopy, EndsWhereNobodyHasTheTimes) {
    Member first(1), second(1);
    write_and_record(first, 20);
    first.start();
    catch_up(first, 20, 20);
    write_and_record(first, 20);
    catch_up(second, 60, 60);
    copy_all(second, first);
    EXPECT_EQ(lacking(second), 0U);
    EXPECT_EQ(untimed(second), untimed(first));
}

TEST(HistoryCopy, RepairsDamageAndSpreadsNone) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        SCOPED_TRACE(seed);
        Member damaged(seed), intact(seed), joiner(seed);
        damaged.store->bounds.bytes_max = 100'000;
        intact.store->bounds.bytes_max = 40'000;
        write_and_record(damaged, 100);
        write_and_record(intact, 100);
        const auto& files = damaged.store->files.files();
        damaged.flip_bit_in(damaged.store->files.path_of(files[damaged.random.below(files.size())]));
        catch_up(joiner, 100, 1);
        copy_all(joiner, damaged);
        (void)lacking(joiner);  // It has no wrong change.
        (void)lacking(damaged);
        copy_all(damaged, intact);
        copy_all(joiner, intact);
        EXPECT_EQ(lacking(damaged) + lacking(joiner), 0U);
    }
}

TEST(HistoryCopy, JoinsOnlyConsecutivePiecesOfOneExcerpt) {
    Member holder(1), joiner(1);
    write_and_record(holder, 20);
    catch_up(joiner, 20, 1);
    const wire::MissingHistory missing = joiner.store->exchange.missing(joiner.store->recorded_end).at(0);
    const auto piece_at = [&](std::uint64_t offset) {
        const wire::HistoryRequest request{1, missing, offset, 1};
        return node::StorePiece{request, holder.store->exchange.read(request), {}};
    };
    const auto is_taken = [&](const node::StorePiece& piece) {
        return joiner.store->exchange.store(piece, joiner.store->eraser.erasures(), joiner.store->bounds,
                                            joiner.clock) == node::PieceOutcome::needs_more;
    };
    std::vector wrong{piece_at(2), piece_at(1), piece_at(1), piece_at(1)};
    ++wrong[1].piece.first.value;
    ++wrong[2].piece.end.value;
    ++wrong[3].piece.excerpt_bytes;
    for (const node::StorePiece& piece : wrong) {
        ASSERT_TRUE(is_taken(piece_at(0)));
        EXPECT_FALSE(is_taken(piece));
        EXPECT_FALSE(is_taken(piece_at(1))) << "the copy was given up";
    }
    EXPECT_TRUE(is_taken(piece_at(0)) && is_taken(piece_at(1)));
    EXPECT_EQ(piece_at(piece_at(0).piece.excerpt_bytes + 1).piece.bytes, "");
}

TEST(HistoryCopy, KeepsTheBoundsAndAwaitsTheHoldersErasure) {
    Member holder(1), joiner(1);
    holder.store->bounds.bytes_max = 60'000;
    write_and_record(holder, 300);
    catch_up(joiner, 300, 1);
    EXPECT_TRUE(holder.store->exchange.read({1, {MissingKind::gap, Revision{2}, Revision{9}}, 0, 99, 1})
                    .bytes.empty());
    joiner.store->bounds.bytes_max = holder.store->files.bytes() / 2;
    copy_all(joiner, holder);
    EXPECT_LE(joiner.store->files.bytes(), joiner.store->bounds.bytes_max);
    const std::uint64_t missing = lacking(joiner);
    EXPECT_EQ(joiner.read_and_compare(Revision{2 + missing}, joiner.machine.revision()), 0U)
        << "the newest first";

    joiner.store->bounds.bytes_max /= 2;
    ASSERT_TRUE(joiner.store->files.trim(joiner.store->bounds, joiner.clock));
    joiner.store->bounds.bytes_max = 1 << 20;
    EXPECT_EQ(copy_all(joiner, holder), 0) << "what it has dropped stays dropped";
}

TEST(HistoryCopy, TakesNothingBeyondItsOwnAge) {
    Member holder(1), joiner(1);
    write_and_record(holder, 100);
    joiner.clock += 10h;
    catch_up(joiner, 100, 1);
    joiner.store->bounds.age_max = 9h;
    const std::uint64_t missing = lacking(joiner);
    copy_all(joiner, holder);
    EXPECT_EQ(lacking(joiner), missing);
    joiner.store->bounds.age_max = 11h;
    copy_all(joiner, holder);
    EXPECT_LT(lacking(joiner), missing);
}

TEST(HistoryCopy, TakesNoneOfTheSpaceThatMustStayFree) {
    Member holder(1), joiner(1);
    write_and_record(holder, 30);
    catch_up(joiner, 30, 1);
    joiner.store->bounds.disk_free_min = std::uint64_t{1} << 62;
    EXPECT_EQ(copy_all(joiner, holder), 0);
    joiner.store->bounds.disk_free_min = 0;
    EXPECT_GT(copy_all(joiner, holder), 0);
}

// Looks at all blocks, also those beyond the revisions of their file.
bool has_erased_change(const Member& member, const machine::Erasures& erasures) {
    bool is_found = false;
    for (const auto& entry : std::filesystem::directory_iterator(member.dir.path())) {
        const File file = std::move(*File::open(entry.path(), O_RDONLY));
        for (Result<BlockHead> head = read_block_head(file, 0); head;
             head = read_block_head(file, head->next_offset())) {
            const Result<std::string> index = read_section(file, head->index);
            (void)wire::visit_index(index ? *index : "", [&](const wire::IndexedEvent& event, std::uint64_t) {
                return !(is_found = is_found || erasures.erases(event.key, event.record.mod_revision));
            });
        }
    }
    return is_found;
}

void erase(Member& member, machine::Erasures& erasures, const machine::ErasedKeys& keys,
           double crash_chance) {
    ASSERT_TRUE(erasures.add(std::array{keys}, member.machine.revision()));
    for (auto revision = member.model.begin(); revision != member.model.end();) {
        std::erase_if(revision->second, [&](const std::string& event) {
            return keys.contains(event.substr(0, event.find('=')));
        });
        revision = revision->second.empty() ? member.model.erase(revision) : std::next(revision);
    }
    member.store->erase(erasures);
    while (member.store->eraser.is_busy()) {
        ASSERT_TRUE(member.store->eraser.step());
        if (!member.random.chance(crash_chance)) continue;
        member.start();
        member.store->erase(erasures);
    }
    member.store->reader.release();
    EXPECT_EQ(member.store->files.mark().erasures, erasures.count);
}

TEST(HistoryErasure, RemovesOnlyItsKeysThroughCrashes) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        SCOPED_TRACE(seed);
        Member member(seed);
        member.store->bounds.bytes_max = 100'000;
        machine::Erasures erasures;
        for (const machine::ErasedKeys& keys :
             {machine::ErasedKeys{"k/1", true}, machine::ErasedKeys{"k/2"}}) {
            write_and_record(member, 100);
            for (int step = 0; step < 30; ++step)
                member.write();  // These are recorded after the erasure.
            erase(member, erasures, keys, 0.05);
            write_and_record(member, 20);
            EXPECT_FALSE(has_erased_change(member, erasures));
            EXPECT_EQ(lacking(member), 0U);
        }
    }
}

TEST(HistoryErasure, OfAllKeysIsNeverCopiedBack) {
    Member member(1), other(1);
    machine::Erasures erasures;
    write_and_record(other, 60);
    write_and_record(member, 50);
    const Revision through = member.machine.revision();
    erase(member, erasures, {"", true}, 0);
    EXPECT_EQ(member.store->files.bytes(), 0U);
    member.start();
    write_and_record(member, 10);
    EXPECT_EQ(copy_all(member, other), 0);
    EXPECT_EQ(lacking(member), through.value - 1);
}

TEST(HistoryErasure, DropsWhatItCannotRead) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        SCOPED_TRACE(seed);
        Member member(seed);
        write_and_record(member, 100);
        member.flip_bit_in(member.store->files.path_of(member.store->files.files().back()));
        machine::Erasures erasures;
        erase(member, erasures, {"k/", true}, 0);
        EXPECT_FALSE(has_erased_change(member, erasures));
        EXPECT_EQ(member.store->files.end().value, member.machine.revision().value + 1);
        for (const HistoryFile& each : member.store->files.files()) {
            const File file = std::move(*File::open(member.store->files.path_of(each), O_RDONLY));
            for (std::uint64_t offset = 0; offset < each.bytes;) {
                const Result<BlockHead> head = read_block_head(file, offset);
                ASSERT_TRUE(head && read_section(file, head->index))
                    << "the damaged bytes could hold a value";
                offset = head->next_offset();
            }
        }
    }
}

}  // namespace
}  // namespace kvbus::storage::history_testing
