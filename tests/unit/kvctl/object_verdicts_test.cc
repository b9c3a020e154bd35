// The verdict on an object, with a case for each clause of each rule.

#include <gmock/gmock.h>

#include "kvctl/kubernetes/object_rules.h"
#include "unit/kvctl/kubernetes_objects.h"

namespace kvbus::kvctl::kubernetes {
namespace {

struct VerdictCase {
    std::string present, wanted, verdict;
    std::optional<std::string> mistake{};  // None: the present value.
    std::string key = "carts/shop/a";
    ObjectRules rules{};
};

// Describes a written object by its uid, its spec, and whether it is owned or terminating.
std::string text_of_write(const Change& change, const std::string& wanted) {
    if (!change.target) return "deleted";
    if (change.target->value == wanted) return "old bytes";
    const Object object = parse_object(change.target->value).value();
    return object.uid() + " " + text_at(object.root, {"spec"}) +
           (object.owner_references().empty() ? "" : " owned") +
           (object.is_terminating() ? " terminating" : "");
}

std::string verdict_of(const VerdictCase& given, bool undoes_deletion) {
    Candidate only = candidate(given.key, given.present, given.wanted);
    if (given.mistake) only.mistake.emplace(record(given.key, *given.mistake));
    const RevertPlan plan = planned({only}, undoes_deletion, given.rules);
    if (!plan.objects.empty()) return text_of_write(plan.objects[0], given.wanted);
    if (plan.omitted.empty()) return "unchanged";
    const std::map<Omission, std::string> names{{Omission::conflict, "conflict"},
                                                {Omission::bookkeeping, "bookkeeping"},
                                                {Omission::managed, "managed"},
                                                {Omission::unsafe, "unsafe"}};
    return names.at(plan.omitted.begin()->first);
}

void expect_verdicts(std::initializer_list<VerdictCase> cases, bool undoes_deletion = false) {
    for (int row = 1; const VerdictCase& each : cases)
        EXPECT_EQ(verdict_of(each, undoes_deletion), each.verdict) << "row " << row++;
}

class ObjectVerdicts : public ::testing::Test {
  protected:
    static std::string version(int spec, const std::string& metadata = "",
                               const std::string& type = any_cart) {
        return stored(type, metadata, "'spec':" + std::to_string(spec));
    }
    // Has another uid.
    static std::string successor(const std::string& type, const std::string& metadata = "",
                                 const std::string& rest = "") {
        return stored(type, metadata, rest, "n");
    }

    static constexpr ObjectRules raw{.included = {.raw = true}}, live{.included = {.live = true}},
        one_key{.names_one_key = true};
    const std::string good = version(1), bad = version(2), later = version(3),
                      running = stored(any_cart, "", "'spec':1,'status':1"),
                      replacement = successor(any_cart, "", "'spec':2"), account = "v1 ServiceAccount",
                      is_default = "'name':'default'", sealed_good = encrypted_value + "1",
                      sealed_bad = encrypted_value + "2", key = "carts/shop/a";
};

TEST_F(ObjectVerdicts, OldBytesAreWrittenOnRequestUnlessTheObjectHasChangedAgain) {
    expect_verdicts({{bad, good, "u 1"},
                     {bad, good, "old bytes", {}, key, raw},
                     {"", good, "old bytes", {}, key, raw},
                     {bad, "", "deleted", {}, key, raw},
                     {later, good, "conflict", bad, key, raw},
                     {good, good, "unchanged", bad, key, raw},
                     {later, good, "unchanged", good, key, raw}});
}

TEST_F(ObjectVerdicts, BookkeepingIsKnownByItsKindInAnyFolder) {
    for (const char* type : {"coordination.k8s.io/v1 Lease", "v1 Event", "events.k8s.io/v1 Event",
                             "v1 RangeAllocation", "networking.k8s.io/v1 IPAddress"}) {
        SCOPED_TRACE(type);
        const std::string old = version(1, "", type), present = version(2, "", type);
        expect_verdicts({{present, "", "bookkeeping"},
                         {"", old, "bookkeeping"},
                         {present, old, "old bytes", {}, key, live}});
    }
}

TEST_F(ObjectVerdicts, LostOwnersComeBackWithoutAnyOtherChange) {
    const std::string owned = version(1, plain_owner);
    expect_verdicts({{good, owned, "u 1 owned"},
                     {good, owned, "old bytes", {}, key, raw},
                     {bad, owned, "u 1"},
                     {successor(any_cart, "", "'spec':1"), owned, "unchanged"}});
    expect_verdicts({{bad, owned, "u 2 owned"},
                     {bad, owned, "u 2 owned", {}, key, raw},
                     {version(2, terminating_mark), owned, "u 1 owned"}},
                    true);
}

TEST_F(ObjectVerdicts, AnObjectThatWasRemovedOrCreatedSinceIsAConflictUnlessThatEndsTheMistake) {
    expect_verdicts({{"", good, "conflict", bad},
                     {"", good, "u 1", version(2, terminating_mark)},
                     {"", good, "u 1", replacement},
                     {"", good, "conflict", sealed_bad},
                     {"", sealed_good, "conflict", bad},
                     {replacement, good, "conflict", ""},
                     {running, good, "unchanged", ""}});
}

TEST_F(ObjectVerdicts, AManagedObjectIsLeftToItsControllerUnlessItIsNamed) {
    const std::string present = version(2, controlling_owner), old = version(1, controlling_owner);
    expect_verdicts({{present, old, "managed"},
                     {present, "", "managed"},
                     {present, old, "u 1 owned", {}, key, one_key},
                     {stored(any_cart, controlling_owner, "'spec':1,'status':1"), old, "unchanged"},
                     {version(2, is_default, account), "", "managed"},
                     {version(2, is_default, account), version(1, is_default, account), "u 1"}});
}

TEST_F(ObjectVerdicts, OneUndecodedVersionLeavesOnlySecretsAndConfigMapsToRevert) {
    expect_verdicts({{sealed_bad, good, "unsafe", bad},
                     {bad, good, "unsafe", sealed_bad},
                     {bad, sealed_good, "unsafe"},
                     {sealed_bad, sealed_good, "unsafe", {}, "no-object"},
                     {sealed_bad, sealed_good, "old bytes", {}, "configmaps/shop/a"},
                     {sealed_bad, "", "deleted", {}, "secrets/shop/a"},
                     {encrypted_value + "3", sealed_good, "conflict", sealed_bad, "secrets/shop/a"}});
}

TEST_F(ObjectVerdicts, ACreationIsTakenBackOnlyAsItWas) {
    expect_verdicts({{running, "", "deleted", good},
                     {later, "", "conflict", bad},
                     {replacement, "", "conflict", bad},
                     {version(2, terminating_mark), "", "unchanged", bad}});
}

TEST_F(ObjectVerdicts, AnUpdateEndsATerminationButNotThatOfANamespace) {
    expect_verdicts(
        {{version(2, terminating_mark), good, "u 1"},
         {version(2, terminating_mark), version(1, terminating_mark), "u 1 terminating"},
         {version(1, terminating_mark, "v1 Namespace"), version(1, "", "v1 Namespace"), "unsafe"}});
}

TEST_F(ObjectVerdicts, AnUpdateOfAnObjectThatWasTerminatingAlreadyIsMerged) {
    expect_verdicts({{version(3, terminating_mark), version(1, terminating_mark), "conflict",
                      version(2, terminating_mark)}});
}

TEST_F(ObjectVerdicts, ADefinitionKeepsItsStoredVersions) {
    const auto with_versions = [](const std::string& type, const std::string& names) {
        return stored(type, "", "'spec':{'versions':[" + names + "]},'status':{'storedVersions':['v2']}");
    };
    const std::string definition = "apiextensions.k8s.io/v1 CustomResourceDefinition", v1 = "{'name':'v1'}",
                      v2 = "{'name':'v2'}";
    expect_verdicts({{with_versions(definition, v1 + "," + v2), with_versions(definition, v1), "unsafe"},
                     {with_versions(definition, v1 + "," + v2), with_versions(definition, v2), "u "},
                     {with_versions(any_cart, v1 + "," + v2), with_versions(any_cart, v1), "u "}});
}

TEST_F(ObjectVerdicts, ApplyIfEitherSideIsAnObject) {
    EXPECT_TRUE(is_object(candidate(key, "text", good).change));
    EXPECT_TRUE(is_object(candidate(key, good, "text").change));
    EXPECT_FALSE(is_object(candidate(key, "", "text").change));
    EXPECT_FALSE(is_object(candidate(key, "text", "").change));
}

TEST_F(ObjectVerdicts, AnUpdateNeedsOneFormatAndASpecThatMayChange) {
    const std::string newer_version = version(2, "", "example.com/v2 Cart"), labelled = "'labels':{'a':'b'}";
    const auto as_json = [](const std::string& value) {
        return stored("apps/v1 Deployment", "", "'spec':" + value);
    };
    const auto widget = [](const std::string& spec) { return protobuf_object("Widget", 0, field(2, spec)); };
    expect_verdicts(
        {{newer_version, good, "unsafe"},
         {newer_version, good, "unchanged", running},
         {running, good, "unchanged", newer_version},
         {deployment(2, 1, "bad", ""), deployment(1, 1, "good", ""), "unsafe", as_json("2")},
         {deployment(2, 1, "bad", ""), protobuf_object("StatefulSet", 1, ""), "unsafe"},
         {widget("bad"), widget("good"), "old bytes"},
         {stored(any_cart, "", "'spec':2,'#3':1"), good, "u 1"},
         {version(1, labelled, "v1 Pod"), version(1, "", "v1 Pod"), "u 1"},
         {successor("v1 ConfigMap", "", "'data':2"), stored("v1 ConfigMap", "", "'data':1"), "n "},
         {stored(any_cart, labelled, "'spec':1"), good, "unchanged", bad}});
}

TEST_F(ObjectVerdicts, ARestoreReplacesOnlyWhatNobodyReliesOn) {
    const std::string old_account = version(1, is_default, account), by_server = written_by("kube-apiserver"),
                      certificate = "'name':'kube-root-ca.crt'";
    expect_verdicts(
        {{bad, good, "unchanged"},
         {version(2, terminating_mark), good, "u 1"},
         {replacement, good, "conflict"},
         {sealed_bad, sealed_good, "conflict"},
         {successor(account, is_default), old_account, "u 1"},
         {successor(account, "'name':'builder'"), old_account, "conflict"},
         {successor(account, is_default, "'secrets':[]"), old_account, "conflict"},
         {successor(account, is_default + ",'labels':{'a':'b'}"), old_account, "conflict"},
         {successor(account, is_default + ",'annotations':{'a':'b'}"), old_account, "conflict"},
         {successor(any_cart, by_server), version(1, by_server), "managed"},
         {successor(any_cart, by_server), version(1, by_server), "old bytes", {}, key, raw},
         {successor(any_cart, by_server), good, "conflict"},
         {successor(any_cart, by_server), sealed_good, "conflict"},
         {replacement, version(1, by_server), "conflict"},
         {successor("v1 ConfigMap", certificate), version(1, certificate, "v1 ConfigMap"), "managed"},
         {successor(any_cart, controlling_owner), good, "conflict"}},
        true);
}

TEST_F(ObjectVerdicts, AnUndecodedObjectIsBackIfItsKeyWasNeverDeleted) {
    Candidate only = candidate(key, sealed_bad, sealed_good);
    only.change.current->create_revision = only.change.target->create_revision;
    const RevertPlan plan = planned({only}, true);
    EXPECT_TRUE(plan.objects.empty() && plan.omitted.empty());
}

TEST_F(ObjectVerdicts, AControllerReplacesTheDependentsOfALivingOwnerButNotTheirHistory) {
    const auto owned = [](const char* type) { return version(1, controlling_owner, type); };
    const std::string pod = owned("v1 Pod"), set = owned("apps/v1 ReplicaSet");
    expect_verdicts({{"", set, "managed"},
                     {"", owned("example.com/v1 Cart"), "u 1 owned"},
                     {"", version(1, "'name':'kube-root-ca.crt'", "v1 ConfigMap"), "u 1"}});
    expect_verdicts({{"", set, "u 1 owned"},
                     {"", pod, "managed"},
                     {"", owned("discovery.k8s.io/v1 EndpointSlice"), "managed"},
                     {"", pod, "u 1 owned", {}, key, one_key},
                     {"", pod, "old bytes", {}, key, raw},
                     {version(1, "", "v1 Pod"), pod, "u 1 owned"}},
                    true);
}

TEST_F(ObjectVerdicts, ARestoredObjectDoesNotExpire) {
    Candidate only = candidate(key, "", good);
    only.change.target->ttl = std::chrono::seconds{5};
    only.change.target->lease = LeaseId{1};
    const KeyValue written = planned({only}).objects.at(0).target.value();
    EXPECT_FALSE(has_ttl(written) || written.lease);
}

TEST_F(ObjectVerdicts, OldBytesOfAnUndecodedObjectGetAWarningUnlessTheyAreAllOfIt) {
    const auto warns = [&](const std::string& folder, const std::string& present, const std::string& wanted) {
        return !planned({candidate(folder + "/shop/a", present, wanted)}).warnings.empty();
    };
    EXPECT_TRUE(warns("carts", "", sealed_good));
    EXPECT_TRUE(warns("secrets", sealed_bad, sealed_good));
    EXPECT_FALSE(warns("secrets", "", sealed_good));
    EXPECT_FALSE(warns("configmaps", "", sealed_good));
    EXPECT_FALSE(warns("carts", "", good));
    EXPECT_FALSE(warns("carts", "", "no object"));
}

TEST_F(ObjectVerdicts, WritesGoStageByStage) {
    const std::vector<Candidate> in_order{
        candidate("services/specs/shop/a", stored("v1 Service"), ""),
        candidate("serviceaccounts/shop/a", "", stored(account)),
        candidate("apiextensions.k8s.io/customresourcedefinitions/a", "", good),
        candidate("namespaces/shop", "", stored("v1 Namespace")),
        candidate("e/shop/a", "", stored("v1 ConfigMap")),
        candidate("e/shop/b", "", stored("v1 Secret")),
        candidate("e/shop/c", "", stored("v1 PersistentVolumeClaim")),
        candidate("c/shop/a", "", good),
        candidate("d/shop/a", version(2, "", "v1 Secret"), version(1, "", "v1 Secret")),
        candidate("b/shop/a", "", sealed_good),
        candidate("a/shop/a", good, "")};
    const RevertPlan plan = planned({in_order.rbegin(), in_order.rend()});
    ASSERT_EQ(plan.objects.size(), in_order.size());
    for (std::size_t index = 0; index < in_order.size(); ++index)
        EXPECT_EQ(key_of(plan.objects[index]), key_of(in_order[index].change));
}

TEST_F(ObjectVerdicts, OwnerReferencesFollowLaterIfTheOwnerMayStillBeMissing) {
    const auto waits = [](const Candidate& dependent, std::vector<Candidate> owners = {}) {
        owners.push_back(dependent);
        return planned(std::move(owners)).written_before_owners.contains(key_of(dependent.change));
    };
    const std::string owner = stored(any_cart, "", "", "o");
    const Candidate missing_owner = candidate("carts/shop/o", "", owner),
                    orphaned = candidate("namespaces/shop", stored("v1 Namespace"),
                                         stored("v1 Namespace", plain_owner));
    EXPECT_TRUE(waits(candidate("secrets/shop/a", "", stored("v1 Secret", plain_owner))));
    EXPECT_FALSE(waits(candidate("secrets/shop/a", "", stored("v1 Secret"))));
    EXPECT_FALSE(waits(candidate(key, "", version(1, plain_owner)), {missing_owner}));
    EXPECT_TRUE(waits(orphaned, {missing_owner}));
    EXPECT_FALSE(waits(orphaned, {candidate("carts/shop/o", stored(any_cart, "", "'spec':2", "o"), owner)}));
}

TEST_F(ObjectVerdicts, AreMadeAgainForAWriteAfterThePlan) {
    const auto again = [&](const std::string& before, const std::string& wanted,
                           const std::string& present) -> std::string {
        const std::optional<Change> change =
            replanned({record(key, before), record(key, wanted)}, record(key, present));
        if (!change) return "conflict";
        return is_same_state(change->current, change->target) ? "unchanged" : text_of_write(*change, wanted);
    };
    const std::string ending = version(2, terminating_mark);
    EXPECT_THAT((std::array{again(ending, good, ""), again("", good, ending),
                            again("", good, successor(account, is_default))}),
                ::testing::Each("old bytes"));
    EXPECT_THAT((std::array{again("", sealed_good, sealed_good), again("", good, running), again(bad, "", ""),
                            again("", good, successor("v1 Pod", controlling_owner))}),
                ::testing::Each("unchanged"));
    EXPECT_THAT(
        (std::array{
            again("", good, replacement), again("", good, sealed_bad), again("", sealed_good, bad),
            again(sealed_bad, "", bad), again(bad, good, replacement), again(sealed_bad, good, bad),
            again(bad, sealed_good, later),
            again(deployment(2, 1, "bad", ""), deployment(3, 1, "good", ""),
                  protobuf_object("StatefulSet", 2, field(2, number_field(1, 1) + field(3, "bad"))))}),
        ::testing::Each("conflict"));
    EXPECT_EQ(again(good, version(1, plain_owner), bad), "u 2 owned");
}

}  // namespace
}  // namespace kvbus::kvctl::kubernetes
