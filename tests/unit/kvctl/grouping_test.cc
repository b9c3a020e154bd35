// Each clause of the rules that link changes. actions_test.cc has whole commands.
#include "kvctl/kubernetes/actions/grouping.h"

#include <gmock/gmock.h>

#include "base/text.h"
#include "kvctl/kubernetes/actions/summary.h"
#include "kvctl/kubernetes/layout.h"

namespace kvbus::kvctl::kubernetes {
namespace {

using namespace std::chrono_literals;

class Grouping : public ::testing::Test {
  protected:
    using Type = ObjectChange::Type;
    using Record = ObjectChange::Record;

    // A change, and the pause before it.
    struct Step {
        ObjectChange change;
        Moment pause = 10ms;

        [[nodiscard]] Step after(Moment longer) const { return {change, longer}; }
        template <class Field>
        [[nodiscard]] Step with(Field ObjectChange::*field, std::type_identity_t<Field> value) const {
            Step step = *this;
            step.change.*field = std::move(value);
            return step;
        }
        [[nodiscard]] Step by(const char* manager) const { return with(&ObjectChange::manager, manager); }
        [[nodiscard]] Step in_inventory(const char* name) const {
            return with(&ObjectChange::inventory, name);
        }
        [[nodiscard]] Step of_helm() const { return by("helm").with(&ObjectChange::release, "ops/app"); }
        [[nodiscard]] Step encrypted() const { return by("").with(&ObjectChange::uid, ""); }
    };

    static Step step(Type type, const std::string& key) {
        const ObjectPath path = path_of("", key).value();
        return {{.type = type,
                 .key = key,
                 .resource = std::string(path.resource),
                 .kind = "Kind",
                 .name = std::string(path.name),
                 .space = std::string(path.resource == namespaces ? path.name : path.space),
                 .uid = key,
                 .manager = "kubectl-client-side-apply"}};
    }
    static Step created(const std::string& key) { return step(Type::created, key); }
    static Step changed(const std::string& key) { return step(Type::changed, key); }
    static Step deleted(const std::string& key) { return step(Type::deleted, key); }
    static Step helm_record(Type type, Record state, const std::string& version = "2") {
        return step(type, "secrets/ops/app.v" + version).of_helm().with(&ObjectChange::record, state);
    }

    // A change without a revision gets the next one, beginning with 11.
    static std::vector<Action> actions_of(const std::vector<Step>& steps) {
        std::vector<ObjectChange> changes;
        Moment now{};
        for (const auto& [change, pause] : steps) {
            changes.push_back(change);
            changes.back().time = now += pause;
            if (!change.revision) changes.back().revision = Revision{10 + changes.size()};
        }
        return group_into_actions(changes);
    }

    // For each action the number of its changes, and after a plus that of its consequences.
    static std::string sizes(const std::vector<Step>& steps) {
        return joined_by(actions_of(steps), " ", [](const Action& action) {
            return std::to_string(action.changes.size()) +
                   (action.consequences.empty() ? "" : "+" + std::to_string(action.consequences.size()));
        });
    }

    static std::string row(const std::vector<Step>& steps, std::string_view searched_name = "") {
        return summary_of(actions_of(steps).at(0), "", searched_name).text();
    }

    const Step first = created("secrets/shop/a"), second = created("configmaps/shop/b"),
               first_deletion = deleted("secrets/shop/a"), second_deletion = deleted("configmaps/shop/b"),
               shop_deletion = deleted("namespaces/shop"),
               upgrade = helm_record(Type::created, Record::pending),
               uninstall = helm_record(Type::changed, Record::pending),
               settlement = helm_record(Type::changed, Record::settled),
               record_deletion = helm_record(Type::deleted, Record::settled);
};

TEST_F(Grouping, ACommandEndsAfterAPauseOrAQuarterOfAnHour) {
    EXPECT_EQ(sizes({first, second.after(2500ms)}), "2");
    EXPECT_EQ(sizes({first, second.after(2501ms)}), "1 1");
    std::vector<Step> endless;
    endless.reserve(500);
    for (int number = 0; number < 500; ++number)
        endless.push_back(created("secrets/shop/" + std::to_string(number)).after(2s));
    EXPECT_EQ(sizes(endless), "451 49");
}

TEST_F(Grouping, ATransactionIsOneAction) {
    EXPECT_EQ(
        sizes({first, deleted("carts/other/b").by("operator").with(&ObjectChange::revision, Revision{11})}),
        "2");
}

TEST_F(Grouping, OnlyAnImmediateRequestLeavesTheNamespace) {
    const Step role = created("clusterroles/b");
    EXPECT_EQ(sizes({first, role.after(500ms)}), "2");
    EXPECT_EQ(sizes({role, first.after(500ms)}), "2");
    EXPECT_EQ(sizes({first, role.after(501ms)}), "1 1");
    EXPECT_EQ(sizes({created("namespaces/shop"), created("namespaces/other")}), "2");
    EXPECT_EQ(sizes({first, created("namespaces/other")}), "1 1");
    EXPECT_EQ(sizes({first, created("secrets/other/b")}), "1 1");
    EXPECT_EQ(sizes({first_deletion, deleted("secrets/other/b")}), "2");
    EXPECT_EQ(sizes({first_deletion, deleted("carts/other/b")}), "1 1");
    EXPECT_EQ(sizes({first.of_helm(), created("carts/other/b").of_helm().after(2s)}), "2");
}

TEST_F(Grouping, AnInventoryLinksTheChangesOfOneManager) {
    const Step elsewhere = deleted("carts/other/b").in_inventory("one").after(1s);
    EXPECT_EQ(sizes({first.in_inventory("one"), elsewhere}), "2");
    EXPECT_EQ(sizes({first.in_inventory("one"), elsewhere.by("operator")}), "1 1");
    EXPECT_EQ(sizes({first.in_inventory("one"), second}), "2");
    EXPECT_EQ(sizes({first, second.in_inventory("two")}), "2");
    EXPECT_EQ(sizes({first_deletion.in_inventory("one"), second_deletion.in_inventory("two")}), "2");
}

TEST_F(Grouping, OnlyAnApplyPrunesAndClusterWideObjectsLast) {
    const Step role = deleted("clusterroles/c").after(1s);
    EXPECT_EQ(sizes({first, second_deletion, role}), "3");
    EXPECT_EQ(sizes({first, role}), "1 1");
    EXPECT_EQ(sizes({second_deletion, role}), "1 1");
    EXPECT_EQ(sizes({first, second_deletion, created("clusterroles/c").after(1s)}), "2 1");
    EXPECT_EQ(sizes({first, second_deletion.by("kubectl-create")}), "1 1");
}

TEST_F(Grouping, DeletionsByHandShareAnActionWhoeverHasCreatedTheObjects) {
    for (const char* manager : {"", "kubectl-create", "helm", "kubelet", "operator"}) {
        const char* expected = manager == std::string_view("operator") ? "1 1" : "2";
        EXPECT_EQ(sizes({first_deletion.by(manager), second_deletion}), expected) << manager;
        EXPECT_EQ(sizes({first_deletion, second_deletion.by(manager)}), expected) << manager;
        EXPECT_EQ(sizes({first_deletion.by(manager), second_deletion.by(manager)}), "2") << manager;
    }
    EXPECT_EQ(sizes({first_deletion, second}), "1 1");
}

TEST_F(Grouping, AnEncryptedObjectJoinsItsLikeOrKubectl) {
    EXPECT_EQ(sizes({first.encrypted(), second.encrypted()}), "2");
    EXPECT_EQ(sizes({first, second.encrypted()}), "2");
    EXPECT_EQ(sizes({first.by("operator"), second.encrypted()}), "1 1");
    EXPECT_EQ(sizes({first.encrypted(), second.by("operator")}), "1 1");
    EXPECT_EQ(sizes({first.encrypted(), second, created("carts/shop/c").by("kubectl-create")}), "2 1");
    EXPECT_EQ(sizes({first_deletion, second_deletion.by("helm"), deleted("carts/shop/c").encrypted()}), "3");
}

TEST_F(Grouping, OnlyAForcedReplacementWritesAnObjectTwice) {
    const Step replacement = first.by("kubectl-replace").with(&ObjectChange::uid, "new");
    EXPECT_EQ(sizes({first_deletion, replacement.after(2500ms)}), "2");
    for (const Step& other :
         {replacement.after(2501ms), replacement.by("kubectl-create"), replacement.by("operator"),
          first.by("kubectl-replace"), replacement.with(&ObjectChange::type, Type::changed)})
        EXPECT_EQ(sizes({first_deletion, other}), "1 1");
    EXPECT_EQ(sizes({first, replacement}), "1 1");
}

TEST_F(Grouping, APendingOperationOfHelmTakesOnlyItsOwnObjects) {
    const Step own = changed("carts/other/a").of_helm().after(1min),
               hook = created("jobs/ops/a").by("helm").after(1min),
               sealed = created("secrets/ops/a").encrypted();
    for (const Step& joined : {own, own.by(""), own.by("operator").with(&ObjectChange::type, Type::deleted),
                               hook, sealed.after(2500ms)})
        EXPECT_EQ(sizes({upgrade, joined}), "2") << joined.change.key;
    for (const Step& other : {own.by("operator"), hook.by("operator"), hook.with(&ObjectChange::space, "op"),
                              hook.with(&ObjectChange::release, "ops/other"), sealed.after(2501ms)})
        EXPECT_EQ(sizes({upgrade, other}), "1 1") << other.change.key;
    EXPECT_EQ(sizes({upgrade, own.after(10min), hook.after(5min), own.after(1ms)}), "3 1");
}

TEST_F(Grouping, AnOperationOfHelmEndsWithItsOwnRecord) {
    const auto is_pending = [](const std::vector<Step>& steps) {
        return actions_of(steps).at(0).may_lack_end;
    };
    EXPECT_FALSE(is_pending({upgrade, settlement}));
    EXPECT_TRUE(is_pending({upgrade, uninstall}));
    EXPECT_TRUE(is_pending({upgrade, helm_record(Type::changed, Record::settled, "1")}));
    EXPECT_TRUE(is_pending({upgrade, settlement.with(&ObjectChange::release, "ops/other")}));
    EXPECT_FALSE(is_pending({upgrade, helm_record(Type::created, Record::pending, "3")}));
    EXPECT_FALSE(is_pending({uninstall, deleted("namespaces/ops").of_helm(), record_deletion}));
    EXPECT_FALSE(is_pending({settlement}));
    EXPECT_EQ(sizes({upgrade, helm_record(Type::created, Record::pending, "3")}), "1 1");
    EXPECT_EQ(sizes({upgrade, settlement, record_deletion.after(2500ms)}), "3");
    EXPECT_EQ(sizes({upgrade, settlement, record_deletion.after(2501ms)}), "2 1");
}

TEST_F(Grouping, ARecordThatIsDeletedByHandIsAnOrdinarySecret) {
    EXPECT_EQ(sizes({deleted("secrets/ops/a"), record_deletion}), "2");
    EXPECT_EQ(sizes({deleted("secrets/shop/a"), record_deletion.after(1s)}), "1 1");
    EXPECT_EQ(sizes({created("jobs/ops/a").by("helm"), upgrade}), "1 1");
    EXPECT_EQ(sizes({deleted("secrets/ops/a"), created("secrets/ops/a").by("operator"), record_deletion}),
              "1 1 1");
    EXPECT_EQ(actions_of({record_deletion}).at(0).release, "");
}

TEST_F(Grouping, OnlyTheMiddleOfAnOperationOfHelmMayLackItsStart) {
    const auto lacks_start = [](const std::vector<Step>& steps) {
        return actions_of(steps).at(0).may_lack_start;
    };
    EXPECT_TRUE(lacks_start({first_deletion, shop_deletion.of_helm().after(4s)}));
    EXPECT_TRUE(lacks_start({settlement}));
    EXPECT_TRUE(lacks_start({first_deletion.of_helm(), shop_deletion.after(4s)}));
    for (const Step& whole : {uninstall, helm_record(Type::created, Record::encrypted), first.by("helm"),
                              first.of_helm().by("operator")})
        EXPECT_FALSE(lacks_start({whole})) << whole.change.key;
}

TEST_F(Grouping, AContainerTakesAlongOnlyWhatWasInIt) {
    const Step late = first_deletion.after(1h);
    EXPECT_EQ(sizes({shop_deletion, late}), "1+1");
    EXPECT_EQ(sizes({shop_deletion, late.with(&ObjectChange::created, Revision{11})}), "1 1");
    EXPECT_EQ(sizes({shop_deletion, changed("namespaces/shop"), late}), "1 1 1");
    EXPECT_EQ(sizes({shop_deletion, changed("secrets/shop/a").after(1h)}), "1 1");
    EXPECT_EQ(sizes({deleted(std::string(definitions) + "/carts.example.com"),
                     deleted("example.com/carts/shop/a").after(1h)}),
              "1+1");
    const Step dependent = second_deletion.with(&ObjectChange::owners, {"secrets/shop/a"}).after(1h);
    EXPECT_EQ(sizes({first_deletion, dependent}), "1+1");
    EXPECT_EQ(sizes({first_deletion, first, dependent}), "1 1 1");
}

TEST_F(Grouping, KubectlGoesOnAfterTheContentsOfADeletedNamespace) {
    const Step role = deleted("clusterroles/c"), contents = first_deletion.after(2s);
    EXPECT_EQ(sizes({shop_deletion, contents, role}), "2+1");
    EXPECT_EQ(sizes({shop_deletion, contents.after(2501ms), role}), "1+1 1");
    EXPECT_EQ(sizes({shop_deletion, contents.with(&ObjectChange::is_managed, true), role}), "1+1 1");
    EXPECT_EQ(sizes({shop_deletion, contents, first, role}), "1+1 1 1");
}

TEST_F(Grouping, AManagedDeletionProlongsOnlyAnOpenCommand) {
    const Step managed = deleted("carts/shop/c").with(&ObjectChange::is_managed, true).after(400ms);
    EXPECT_EQ(sizes({first_deletion, managed, second_deletion.after(2500ms)}), "3");
    EXPECT_EQ(sizes({shop_deletion.with(&ObjectChange::is_managed, true)}), "1");
    EXPECT_EQ(sizes({changed("carts/shop/c").with(&ObjectChange::is_managed, true)}), "1");
    EXPECT_EQ(sizes({first_deletion, first, managed}), "1 1");
    EXPECT_EQ(sizes({first_deletion, managed, created("carts/shop/c"), second_deletion.by("helm")}), "2 1 1");
    EXPECT_EQ(sizes({first_deletion, managed,
                     second_deletion.with(&ObjectChange::owners, {"carts/shop/c"}).after(1h)}),
              "2+1");
}

TEST_F(Grouping, ATeardownHasOnlyRemovals) {
    const Step dependent = second_deletion.with(&ObjectChange::owners, {"secrets/shop/a"}),
               ops_deletion = deleted("namespaces/ops").after(4s);
    EXPECT_EQ(sizes({first_deletion, shop_deletion.after(5000ms)}), "2");
    EXPECT_EQ(sizes({first_deletion, shop_deletion.after(5001ms)}), "1 1");
    EXPECT_EQ(sizes({first_deletion, second_deletion.after(2s), shop_deletion.after(5s)}), "3");
    EXPECT_EQ(sizes({first_deletion, deleted("carts/shop/c").after(4s)}), "1 1");
    EXPECT_EQ(sizes({first_deletion, dependent, shop_deletion.after(4s)}), "2+1");
    EXPECT_EQ(sizes({first_deletion, shop_deletion.after(4s), dependent}), "2+1");
    EXPECT_EQ(sizes({changed("configmaps/shop/b"), first_deletion, shop_deletion.after(4s)}), "2 1");
    EXPECT_EQ(sizes({first_deletion, first, shop_deletion.after(4s)}), "1 1 1");
    EXPECT_EQ(sizes({uninstall, record_deletion, ops_deletion}), "3");
    EXPECT_EQ(sizes({upgrade, record_deletion, ops_deletion}), "2 1");
    EXPECT_EQ(sizes({settlement, ops_deletion}), "1 1");
}

TEST_F(Grouping, TwoActionsMayBeOneCommandOfKubectlWithoutAPause) {
    const auto may_be_one = [](const Step& one, const Step& other) {
        const std::vector<Action> both = actions_of({one, other});
        EXPECT_EQ(may_be_one_command(both.at(0), both.at(1)), may_be_one_command(both.at(1), both.at(0)));
        return may_be_one_command(both.at(0), both.at(1));
    };
    const Step elsewhere = created("carts/other/b");
    EXPECT_TRUE(may_be_one(first, elsewhere.after(500ms)));
    EXPECT_FALSE(may_be_one(first, elsewhere.after(501ms)));
    EXPECT_FALSE(may_be_one(first, elsewhere.by("operator")));
}

TEST_F(Grouping, ARowIsNamedAfterItsWidestDeletionAndNamesWhatWasSearched) {
    EXPECT_EQ(row({first, second_deletion}), "deleted Kind configmaps/shop/b (with Kind a)");
    EXPECT_EQ(row({first_deletion, shop_deletion, second_deletion}, "b"),
              "deleted Kind namespaces/shop (with Kind a, and Kind b)");
    EXPECT_EQ(row({shop_deletion, deleted("carts/shop/shop-cart")}, "shop"), "deleted Kind namespaces/shop");
    std::vector<Step> several{first_deletion, second_deletion, deleted("carts/shop/c"),
                              deleted("carts/shop/d")};
    EXPECT_EQ(row(several, "d"), "deleted Kind secrets/shop/a (with Kind b, Kind c, Kind d)");
    several.push_back(deleted("carts/shop/e"));
    EXPECT_EQ(row(several, "d"), "deleted Kind secrets/shop/a (with 4 Kinds, among them Kind d)");
    EXPECT_EQ(row({uninstall}), "changed Release ops/app by helm");
}

TEST_F(Grouping, UpdatesRepeatUnlessTheyAreAnApplyOfSeveralObjects) {
    const auto may_repeat = [](const std::vector<Step>& steps) {
        return !summary_of(actions_of(steps).at(0), "").repetition.empty();
    };
    const Step one = changed("secrets/shop/a"), other = changed("secrets/shop/b");
    EXPECT_TRUE(may_repeat({one}));
    EXPECT_TRUE(may_repeat({one.by("operator"), other.by("operator")}));
    EXPECT_FALSE(may_repeat({one, other}));
    EXPECT_FALSE(may_repeat({one.by("operator"), second.by("operator")}));
    EXPECT_FALSE(may_repeat({uninstall}));
}

}  // namespace
}  // namespace kvbus::kvctl::kubernetes
