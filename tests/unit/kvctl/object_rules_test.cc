// What undo does with each Kubernetes object, and in which order.
#include "kvctl/kubernetes/object_rules.h"

#include <gmock/gmock.h>

#include "base/random.h"
#include "kvctl/kubernetes/merge.h"
#include "kvctl/kubernetes/plan_invariants.h"
#include "unit/kvctl/kubernetes_objects.h"

namespace kvbus::kvctl::kubernetes {
namespace {

using ::testing::ElementsAre;

// Returns the new value, or why there is none.
std::string undone(const std::string& present, const std::string& mistake, const std::string& wanted,
                   const std::string& key = "deployments/shop/web") {
    Candidate only = candidate(key, present, wanted);
    only.mistake.emplace(record(key, mistake));
    const RevertPlan plan = planned({only});
    if (!plan.objects.empty()) return plan.objects[0].target ? plan.objects[0].target->value : "deleted";
    return plan.omitted.empty() ? "unchanged" : omission_text(plan.omitted.begin()->first, 1);
}
std::string omitted(Omission reason) {
    return omission_text(reason, 1);
}

TEST(KubernetesObject, AnyBytesAreRefusedOrEncodedStably) {
    Random random{1};
    for (int trial = 0; trial < 20'000; ++trial) {
        std::string value = trial % 2 == 0 ? deployment(2, 3, "image", "status") : cart(2, R"("size":1)", 2);
        value[random.below(value.size())] = static_cast<char>(random.next());
        const std::optional<Object> object = parse_object(value);
        if (!object) continue;
        const std::string encoded = encode(*object);
        EXPECT_EQ(encode(parse_object(encoded).value()), encoded);
        (void)undone(value, deployment(2, 3, "image", "status"), deployment(1, 1, "old", "old"));
    }
}

TEST(UndoOfAnObject, KeepsTheStatusAndRaisesTheGeneration) {
    EXPECT_EQ(undone(deployment(2, 1, "bad", "new"), deployment(2, 1, "bad", "old"),
                     deployment(1, 1, "good", "old")),
              deployment(3, 1, "good", "new"));
    const Object result =
        parse_object(undone(cart(2, R"("size":1)", 2), cart(2, R"("size":1)", 1), cart(1, R"("size":10)", 1)))
            .value();
    EXPECT_THAT(
        (std::array{number_at(result.root, {"metadata", "generation"}),
                    number_at(result.root, {"spec", "size"}), number_at(result.root, {"status", "seen"})}),
        ElementsAre(3, 10, 2));
    EXPECT_EQ(
        undone(deployment(1, 1, "a", "new"), deployment(1, 1, "a", "new"), deployment(1, 1, "a", "old")),
        "unchanged");
}

TEST(UndoOfAnObject, ConflictsOnlyWithALaterChangeOfTheSameField) {
    const std::string wanted = deployment(1, 1, "good", "s"), mistake = deployment(2, 1, "bad", "s");
    EXPECT_EQ(undone(deployment(3, 5, "bad", "s"), mistake, wanted), deployment(4, 5, "good", "s"));
    EXPECT_EQ(undone(deployment(3, 1, "third", "s"), mistake, wanted), omitted(Omission::conflict));
    EXPECT_EQ(undone("", mistake, wanted), omitted(Omission::conflict));
}

// A quadratic merge takes minutes, which the test's timeout would end.
TEST(UndoOfAnObject, MergesAWideMap) {
    const auto table = [](int first, int second) {
        std::string rows = R"("a":)" + std::to_string(first) + R"(,"b":)" + std::to_string(second);
        for (int row = 0; row < 200'000; ++row)
            rows += ",\"k" + std::to_string(row) + "\":0";
        return parse_object(cart(1, rows, 1)).value();
    };
    const Object merged = without_change(table(7, 8), table(7, 2), table(1, 2)).value();
    EXPECT_TRUE(declare_the_same(merged, table(1, 8)));
}

TEST(UndoOfAnObject, GivesADaemonSetANewTemplateGeneration) {
    const auto daemon_set = [](int generation, const std::string& image) {
        return protobuf_object("DaemonSet", generation, field(2, field(2, image)),
                               field(12, field(1, "deprecated.daemonset.template.generation") +
                                             field(2, std::to_string(generation))));
    };
    EXPECT_EQ(undone(daemon_set(2, "bad"), daemon_set(2, "bad"), daemon_set(1, "good")),
              daemon_set(3, "good"));
}

TEST(UndoOfAnObject, DoesNotGuess) {
    const auto state = [](const std::string& present, const std::string& wanted,
                          const std::string& key = "widgets/shop/a") {
        return undone(present, present, wanted, key);
    };
    const std::string sealed = "k8s:enc:aescbc:v1:key:", unsafe = omitted(Omission::unsafe);
    EXPECT_EQ(state(sealed + "new", sealed + "old"), unsafe);
    EXPECT_EQ(state(sealed + "new", sealed + "old", "secrets/shop/a"), sealed + "old");
    EXPECT_EQ(state(protobuf_object("Widget", 2, field(2, "b") + field(3, "y")),
                    protobuf_object("Widget", 1, field(2, "a") + field(3, "x"))),
              unsafe);
    EXPECT_EQ(state(json_object("Cart", R"("uid":"new")", R"("spec":2)"),
                    json_object("Cart", R"("uid":"old")", R"("spec":1)")),
              unsafe);
    EXPECT_EQ(state(json_object("Cart", R"("uid":"c","finalizers":["f"])"), ""), unsafe);
    EXPECT_EQ(state(json_object("Cart", R"("uid":"c")"), ""), "deleted");
    EXPECT_EQ(state(sealed + "new", sealed + "old", "leases/shop/a"), omitted(Omission::bookkeeping));
}

TEST(UndoOfAnObject, LeavesSpecsAndCleanUpsOfBuiltInKindsToKubernetes) {
    const auto object = [](const char* version, const char* kind, int size) {
        return json_object(kind, R"("uid":"u")", R"("spec":{"size":)" + std::to_string(size) + "}", version);
    };
    for (const auto& [version, kind] : {std::pair("v1", "Pod"),
                                        {"v1", "PersistentVolumeClaim"},
                                        {"v1", "PersistentVolume"},
                                        {"v1", "Node"},
                                        {"v1", "Namespace"},
                                        {"batch/v1", "Job"},
                                        {"storage.k8s.io/v1", "VolumeAttachment"}}) {
        const std::string present = object(version, kind, 2), namesake = object("example.com/v1", kind, 2);
        EXPECT_EQ(undone(present, present, object(version, kind, 1)), omitted(Omission::unsafe)) << kind;
        EXPECT_THAT(undone(namesake, namesake, object("example.com/v1", kind, 1)),
                    ::testing::HasSubstr(R"("size":1)"))
            << kind;
    }
    for (const auto& [version, kind] : {std::pair("v1", "Namespace"),
                                        {"v1", "Pod"},
                                        {"v1", "Node"},
                                        {"apiextensions.k8s.io/v1", "CustomResourceDefinition"}}) {
        const std::string created = object(version, kind, 1);
        EXPECT_EQ(undone(created, created, ""), omitted(Omission::unsafe)) << kind;
    }
}

TEST(UndoOfADeletion, WritesOwnersFirstAndGoesOnAfterAnInterruption) {
    const auto owned = [](const std::string& kind, const std::string& uid, const std::string& owner,
                          const std::string& version) {
        return json_object(
            kind,
            R"("uid":")" + uid + R"(","ownerReferences":[{"controller":true,"uid":")" + owner + R"("}])", "",
            version);
    };
    const std::string top = json_object("Cart", R"("uid":"top")"),
                      set = owned("ReplicaSet", "set", "top", "apps/v1"),
                      pod = owned("Pod", "pod", "set", "v1"),
                      space = json_object("Namespace", R"("uid":"n")", "", "v1");
    const auto keys_with = [&](const std::string& present_top, bool undoes_deletion) {
        std::vector<std::string> keys;
        for (const Change& change :
             planned({candidate("a/shop/pod", "", pod), candidate("b/shop/set", "", set),
                      candidate("c/shop/top", present_top, top), candidate("namespaces/shop", "", space)},
                     undoes_deletion)
                 .objects)
            keys.push_back(key_of(change));
        return keys;
    };
    EXPECT_THAT(keys_with("", true),
                ElementsAre("/r/namespaces/shop", "/r/c/shop/top", "/r/b/shop/set", "/r/a/shop/pod"));
    EXPECT_THAT(keys_with(json_object("Cart", R"("uid":"top")", R"("status":1)"), true),
                ElementsAre("/r/namespaces/shop", "/r/b/shop/set", "/r/a/shop/pod"));
    EXPECT_THAT(keys_with(top, false), ElementsAre("/r/namespaces/shop"));
    EXPECT_THAT(planned({candidate("a/shop/pod", "", pod), candidate("b/shop/set", set, set)}, true).objects,
                ::testing::IsEmpty());
}

TEST(UndoOfAnObject, ToleratesAWriteOfTheStatusAfterThePlan) {
    const Change change{record("k", deployment(2, 1, "bad", "old")),
                        record("k", deployment(3, 1, "good", "old"))};
    EXPECT_EQ(replanned(change, record("k", deployment(2, 1, "bad", "new"))).value().target->value,
              deployment(3, 1, "good", "new"));
    EXPECT_FALSE(replanned(change, record("k", deployment(3, 1, "third", "new"))));
    EXPECT_FALSE(replanned(change, std::nullopt));
}

TEST(UndoOfAnObject, DeletesAfterThePlanOnlyTheSameObjectWithTheSameManifest) {
    const Change deletion{record("k", cart(1, R"("size":1)", 0)), std::nullopt};
    const auto still_deletes = [&](const std::string& present) {
        const std::optional<Change> change = replanned(deletion, record("k", present));
        return change && change->current && !change->target;
    };
    EXPECT_TRUE(still_deletes(cart(1, R"("size":1)", 1)));
    EXPECT_FALSE(still_deletes(cart(2, R"("size":2)", 1)));
    EXPECT_FALSE(
        still_deletes(json_object("Cart", R"("uid":"other","generation":1)", R"("spec":{"size":1})")));
    EXPECT_FALSE(still_deletes("k8s:enc:aescbc:v1:key:sealed"));
}

TEST(UndoOfADeletion, GivesBackOneOfSeveralOwnersButTakesNoAdoptedObject) {
    const auto owned_by = [](const std::string& owners) {
        return json_object("Cart", R"("uid":"c","ownerReferences":[)" + owners + "]");
    };
    const std::string wanted = owned_by(R"({"uid":"a"},{"uid":"b"})");
    EXPECT_EQ(planned({candidate("carts/shop/c", owned_by(R"({"uid":"b"})"), wanted)}, true)
                  .objects.at(0)
                  .target->value,
              wanted + "\n");
    EXPECT_THAT(planned({candidate("carts/shop/c", owned_by(R"({"uid":"x"})"), wanted)}, true).objects,
                ::testing::IsEmpty());
}

TEST(PlanInvariantsDeathTest, StopAPlanThatWouldHarmACluster) {
    const auto plan_of = [](std::initializer_list<const char*> keys) {
        RevertPlan plan{.root = "/r/"};
        for (const char* key : keys)
            plan.objects.push_back({std::nullopt, record(key, cart(1, "", 1))});
        return plan;
    };
    assert_invariants(plan_of({"namespaces/shop", "carts/shop/a"}));
    EXPECT_DEATH(assert_invariants(plan_of({"carts/shop/a", "namespaces/shop"})), "namespaces/shop");
    EXPECT_DEATH(assert_invariants(plan_of({"carts/shop/a", "carts/shop/a"})), "carts/shop/a");
}

}  // namespace
}  // namespace kvbus::kvctl::kubernetes
