// Which state an off-site copy gives for a time or a revision, and what its verification finds.
#include <fstream>

#include <gmock/gmock.h>

#include "kvctl/offsite/restore/state.h"
#include "kvctl/offsite/upload/segment_builder.h"
#include "node/apply.h"
#include "storage/support.h"
#include "wire/batch.h"

namespace kvbus::kvctl::offsite {
namespace {

using testing::HasSubstr;

// Entry N of the log writes revision N, at second N unless the history has begun anew.
class OffsiteRestore : public testing::Test {
  protected:
    struct History {
        machine::Machine machine{machine::Limits{}};
        std::uint64_t epoch = 1;
        std::uint64_t delay = 0;  // in seconds
    };

    static Moment second(std::uint64_t count) { return std::chrono::seconds{1'000'000 + count}; }

    // Returns the name of the object, or "" if the entries are not uploaded.
    std::string write_through(History& history, std::uint64_t last, bool is_uploaded = true) {
        SegmentBuilder builder(ClusterId{1}, {Index{history.machine.revision().value}, history.epoch});
        while (history.machine.revision().value < last) {
            const std::uint64_t index = history.machine.revision().value + 1;
            const std::string value = std::to_string(history.epoch) + "/" + std::to_string(index);
            wire::BatchBuilder batch;
            batch.add(machine::without_session(machine::Put{"key", value}));
            const raft::Entry entry{
                {Term{1}, Index{index}}, raft::EntryType::commands, Blob::copy_of(batch.finish({}))};
            EXPECT_TRUE(node::apply_entry(history.machine, entry));
            builder.add({.epoch = history.epoch,
                         .is_complete = true,
                         .state_hash = has_hashes ? history.machine.state_hash() : 0,
                         .entries = {entry}},
                        second(index + history.delay));
        }
        if (!is_uploaded) return "";
        auto [segment, bytes] = builder.take();
        segment.uploader = ++uploaders_;
        return put(log_folder + name_of(segment), bytes);
    }

    std::string add_base(History& history, bool starts_chain = false, bool is_complete = true,
                         std::uint64_t named_index = 0) {
        const Revision revision = history.machine.revision();
        const storage::ImageSource image = storage::image_source_of(history.machine);
        const wire::BackupHead head{
            *storage::measure_image({.last = {Term{1}, Index{revision.value}}, .id = ++uploaders_}, image),
            ClusterId{1}, "1"};
        std::string bytes;
        EXPECT_TRUE(storage::stream_backup(head, image, [&](std::string_view piece) {
            bytes += piece;
            return Result<void>{};
        }));
        const Base base{{Index{named_index != 0 ? named_index : revision.value}, history.epoch},
                        second(revision.value + history.delay),
                        revision,
                        uploaders_,
                        starts_chain};
        return put(base_folder + name_of(base, 1, is_complete), bytes);
    }

    std::string put(const std::string& name, std::string_view bytes) {
        EXPECT_TRUE(repository.put(name, bytes));
        return name;
    }
    void damage(const std::string& name) {
        std::ofstream(dir.path() / repository.folder() / name, std::ios::trunc) << "damaged";
    }

    // Returns the value of the key, which is "EPOCH/REVISION", or the error.
    std::string restored(Target target = {}) {
        Result<LoadedBackup> state = load_state(dir.path(), {.target = target});
        if (!state) return state.error().message;
        return std::string(state->machine.range({.key = "key"}).records.at(0).value);
    }
    std::string at_revision(std::uint64_t revision) { return restored({.revision = Revision{revision}}); }
    std::string verified() {
        const Finish finish = verify_copy(dir.path(), {});
        EXPECT_EQ(finish.status == 0, finish.errors.empty());
        return finish.errors.empty() ? finish.out : finish.errors.front();
    }

    OffsiteRestore() {
        write_through(present, 2, false);
        first_base = add_base(present, true);
    }

    storage::TempDir dir;
    Repository repository{directory_store(dir.path()), folder_of(ClusterId{1}, 1)};
    History present;
    std::string first_base;
    bool has_hashes = true;

  private:
    std::uint64_t uploaders_ = 0;
};

TEST_F(OffsiteRestore, EachRevisionAndEachMomentComesBack) {
    write_through(present, 5);
    add_base(present);
    write_through(present, 7);
    add_base(present, false, false);
    write_through(present, 9);
    for (std::uint64_t revision = 2; revision <= 9; ++revision) {
        const std::string value = "1/" + std::to_string(revision);
        EXPECT_EQ(at_revision(revision), value);
        EXPECT_EQ(restored({.until = second(revision)}), value);
        EXPECT_EQ(restored({.until = second(revision + 1) - Moment{1}}), value);
    }
    EXPECT_EQ(restored(), "1/9");
    EXPECT_EQ(at_revision(10), "the copy has no state at revision 10; the nearest is 9");
    EXPECT_THAT(at_revision(1), HasSubstr("the copy begins with revision 2"));
    EXPECT_THAT(restored({.until = second(2) - Moment{1}}), HasSubstr("the copy begins with revision 2"));
    EXPECT_EQ(verified(), "Verified 2 bases and the log after each\n");
}

// Each member restores by itself, perhaps while the uploader still adds objects.
TEST_F(OffsiteRestore, AHeadDependsOnTheTargetAlone) {
    const auto head_at = [&](std::uint64_t revision) {
        return wire::encode_backup_head(
            load_state(dir.path(), {.target = {.revision = Revision{revision}}})->head);
    };
    const auto id_at = [&](std::uint64_t revision) {
        return load_state(dir.path(), {.target = {.revision = Revision{revision}}})->head.manifest.meta.id;
    };
    write_through(present, 4);
    const std::string before = head_at(4);
    add_base(present);
    EXPECT_EQ(head_at(4), before);
    EXPECT_NE(id_at(3), id_at(4));
    EXPECT_EQ(load_state(dir.path(), {})->head.taken, second(4));
}

TEST_F(OffsiteRestore, ARevisionWithinAnEntryComesBack) {
    wire::BatchBuilder batch;
    for (const char* value : {"first", "second", "third"})
        batch.add(machine::without_session(machine::Put{"key", value}));
    const raft::Entry entry{{Term{1}, Index{3}}, raft::EntryType::commands, Blob::copy_of(batch.finish({}))};
    ASSERT_TRUE(node::apply_entry(present.machine, entry));
    SegmentBuilder builder(ClusterId{1}, {Index{2}, 1});
    builder.add(
        {.epoch = 1, .is_complete = true, .state_hash = present.machine.state_hash(), .entries = {entry}},
        second(3));
    const auto [segment, bytes] = builder.take();
    put(log_folder + name_of(segment), bytes);
    EXPECT_EQ(at_revision(3), "first");
    EXPECT_EQ(at_revision(4), "second");
    EXPECT_EQ(at_revision(5), "third");
}

TEST_F(OffsiteRestore, AGapEndsOnlyTheTargetsBeyondIt) {
    write_through(present, 4);
    write_through(present, 6, false);
    write_through(present, 8);
    EXPECT_EQ(at_revision(4), "1/4");
    EXPECT_EQ(restored({.until = second(3)}), "1/3");
    for (const std::string& error : {restored(), at_revision(5), restored({.until = second(5)}), verified()})
        EXPECT_THAT(error, HasSubstr("entries from 5 to 6. The latest state before that is revision 4"));
    add_base(present, true);
    EXPECT_EQ(restored(), "1/8");
    EXPECT_THAT(verified(), HasSubstr("Verified 2 bases")) << "the uploader knew of that gap";
}

TEST_F(OffsiteRestore, ABaseThatNoLogLeadsToShowsTheGap) {
    write_through(present, 4);
    write_through(present, 6, false);
    add_base(present);
    EXPECT_THAT(restored({.until = second(5)}), HasSubstr("entries from 5 to 6"));
    EXPECT_THAT(verified(), HasSubstr("entries from 5 to 6"));
    EXPECT_EQ(at_revision(6), "1/6");
}

TEST_F(OffsiteRestore, AnUploaderMaySendABaseBeforeItNoticesThatItHasFallenBehind) {
    write_through(present, 4);
    write_through(present, 6, false);
    add_base(present);
    write_through(present, 8, false);
    add_base(present, true);
    write_through(present, 9);
    EXPECT_EQ(verified(), "Verified 3 bases and the log after each\n");
    EXPECT_THAT(at_revision(5), HasSubstr("entries from 5 to 6"));
}

TEST_F(OffsiteRestore, ALaterChainDoesNotExcuseAGapThatTheLogContinuesAfter) {
    write_through(present, 4);
    write_through(present, 6, false);
    add_base(present);
    write_through(present, 7);
    write_through(present, 8, false);
    add_base(present, true);
    EXPECT_THAT(verified(), HasSubstr("entries from 5 to 6"));
}

TEST_F(OffsiteRestore, AnotherUploadersSegmentReplacesADamagedOne) {
    const std::string segment = write_through(present, 4);
    write_through(present, 6);
    damage(segment);
    EXPECT_THAT(restored(), HasSubstr(segment));
    History other;
    write_through(other, 5);
    EXPECT_EQ(restored(), "1/6");
}

TEST_F(OffsiteRestore, AnOlderBaseReplacesADamagedOne) {
    write_through(present, 4);
    const std::string base = add_base(present);
    write_through(present, 6);
    damage(base);
    EXPECT_EQ(restored(), "1/6");
    EXPECT_THAT(verified(), HasSubstr(base));
    damage(first_base);
    EXPECT_THAT(restored(), HasSubstr(base));
}

TEST_F(OffsiteRestore, ABaseUnderAnotherNameIsNotUsed) {
    write_through(present, 4);
    add_base(present, false, true, 3);
    EXPECT_EQ(restored(), "1/4");
    EXPECT_THAT(verified(), HasSubstr("its content belongs to another name"));
}

TEST_F(OffsiteRestore, ALogOfAnotherStateIsNeverApplied) {
    History other;
    (void)other.machine.apply(machine::without_session(machine::Put{"another", "key"}));
    write_through(other, 4);
    EXPECT_THAT(restored(), testing::EndsWith("gives another state than the member had"));
}

TEST_F(OffsiteRestore, VerificationComparesTheLogWithTheNextBase) {
    has_hashes = false;
    History other;
    (void)other.machine.apply(machine::without_session(machine::Put{"another", "key"}));
    write_through(other, 4);
    add_base(other);
    EXPECT_THAT(verified(), HasSubstr("the log gives another state than the base"));
}

TEST_F(OffsiteRestore, AfterAStartFromOldDisksATimeChoosesTheHistory) {
    write_through(present, 9);
    History later{.epoch = 2, .delay = 100};
    write_through(later, 4, false);
    add_base(later, true);
    write_through(later, 6);
    EXPECT_EQ(restored(), "2/6");
    EXPECT_EQ(at_revision(5), "2/5");
    EXPECT_EQ(at_revision(4), "2/4");
    EXPECT_EQ(restored({.until = second(50), .revision = Revision{5}}), "1/5");
    EXPECT_THAT(restored({.until = second(50)}), HasSubstr("the cluster went back to an older state"));
}

TEST_F(OffsiteRestore, AmongSeveralClustersNoneIsGuessed) {
    EXPECT_TRUE(Repository(directory_store(dir.path()), folder_of(ClusterId{2}, 1)).put(first_base, ""));
    EXPECT_THAT(restored(), HasSubstr("has copies of 2 clusters"));
    EXPECT_TRUE(load_state(dir.path() / repository.folder(), {}));
    EXPECT_THAT(load_state(dir.path(), {.identity_file = "AGE-SECRET-KEY-1"}).error().message,
                HasSubstr("takes the key's file"));
}

}  // namespace
}  // namespace kvbus::kvctl::offsite
