// What a new user of the library writes first compiles, and does what it seems to.
#include <future>
#include <sstream>

#include <gtest/gtest.h>

#include <kvbus/client.h>

namespace kvbus {
namespace {

TEST(LibraryDeathTest, AnUncheckedResultPrintsItsError) {
    const Result<PutResult> failed = Error{Code::timeout, "no leader"};
    EXPECT_DEATH((void)failed->revision, "without checking ok.*no leader");
}

TEST(Library, RevisionsCanBeComparedAndPrinted) {
    EXPECT_EQ(mod_revision_of("k", Relation::equal, Revision{7}).number, 7U);
    EXPECT_EQ((std::ostringstream() << Revision{7}).str(), "7");
    EXPECT_EQ(open_end(), std::string(1, '\0'));
}

TEST(Library, ACallbackMayOwnAPromise) {
    std::promise<bool> promise;
    auto succeeded = promise.get_future();
    const Client::OnPut done = shared_callback(
        [owned = std::move(promise)](const Result<PutResult>& put) mutable { owned.set_value(put.ok()); });
    done(PutResult{});
    EXPECT_TRUE(succeeded.get());
}

}  // namespace
}  // namespace kvbus
