// Which changes of Kubernetes' objects make up one action, and how its row reads.
#include <map>

#include <gmock/gmock.h>

#include "base/text.h"
#include "kvctl/kubernetes/actions/summary.h"
#include "kvctl/kubernetes/resource_names.h"
#include "kvctl/text_forms.h"
#include "unit/kvctl/kubernetes_objects.h"

namespace kvbus::kvctl::kubernetes {
namespace {

using ::testing::ElementsAre;
using namespace std::chrono_literals;

const std::string applier = "kubectl-client-side-apply";
const std::string of_release =
    R"("annotations":{"meta.helm.sh/release-name":"app","meta.helm.sh/release-namespace":"ops"})";

// Writes objects as kube-apiserver does. A request takes 50 ms.
class Actions : public ::testing::Test {
  protected:
    void wait(Moment pause) { now_ += pause; }

    // The object's uid is its key.
    void write(const std::string& key, const std::string& manager, const std::string& metadata = "") {
        const std::string uid = uids_.try_emplace(key, key).first->second;
        store(key, R"({"apiVersion":"v1","kind":")" + kind_of_resource(key.substr(0, key.find('/'))) +
                       R"(","metadata":{"uid":")" + uid + R"(","managedFields":[{"manager":")" + manager +
                       R"(","time":")" + utc_text(std::chrono::floor<std::chrono::seconds>(now_)) + R"("}])" +
                       (metadata.empty() ? "" : ",") + metadata + R"(},"spec":)" +
                       std::to_string(revision_.value) + "}");
    }
    void write_record(int version, const std::string& status) {
        write(record_key(version), "helm", R"("labels":{"status":")" + status + R"("})");
    }
    static std::string record_key(int version) {
        return "secrets/ops/sh.helm.release.v1.app.v" + std::to_string(version);
    }
    void write_encrypted(const std::string& key) {
        store(key, "k8s:enc:aescbc:v1:key:" + std::to_string(revision_.value));
    }
    void terminate(const std::string& key, const std::string& metadata = "") {
        write(key, applier,
              R"("deletionTimestamp":"2026-03-10T12:00:00Z")" + (metadata.empty() ? "" : "," + metadata));
    }
    void remove(const std::string& key) { store(key, ""); }
    void give_new_uid(const std::string& key) { uids_[key] = "new"; }

    // Creates objects long before the changes that a test looks at.
    void given(const std::vector<std::string>& keys, const std::string& manager = applier,
               const std::string& metadata = "") {
        for (const std::string& key : keys)
            write(key, manager, metadata);
        forget();
    }
    void forget() {
        wait(1h);
        changes_.clear();
    }

    // The names of each action's objects, with those of its consequences after a colon.
    std::vector<std::string> actions() const {
        const auto names = [](const auto& changes) {
            return joined_by(changes, " ",
                             [](const auto& each) { return each.name.substr(each.name.rfind('.') + 1); });
        };
        std::vector<std::string> texts;
        for (const Action& action : group_into_actions(changes_))
            texts.push_back(names(action.changes) +
                            (action.consequences.empty() ? "" : ": " + names(action.consequences)));
        return texts;
    }

    std::vector<std::string> rows(std::string_view searched_name = "") const {
        ActionRows rows;
        const std::vector<Action> all = group_into_actions(changes_);
        for (auto action = all.rbegin(); action != all.rend(); ++action)
            rows.add(summary_of(*action, "/r/", searched_name));
        std::vector<std::string> texts;
        for (const ActionSummary& row : rows.rows())
            texts.insert(texts.begin(), row.text());
        return texts;
    }

    bool knows_times = true;
    std::vector<ObjectChange> changes_;

  private:
    void store(const std::string& key, const std::string& value) {
        ++revision_.value;
        WatchEvent event{.is_put = !value.empty(), .kv = {"/r/" + key, value, revision_, revision_}};
        if (const auto old = records_.extract(key)) {
            event.previous = old.mapped();
            event.kv.create_revision = old.mapped().create_revision;
        }
        if (event.is_put) records_[key] = event.kv;
        const auto time = [&](Revision) { return knows_times ? std::optional(now_) : std::nullopt; };
        if (auto change = object_change_in(event, "/r/", time)) changes_.push_back(std::move(*change));
        wait(50ms);
    }

    Moment now_ = 1'800'000'000s;
    Revision revision_{1};
    std::map<std::string, KeyValue> records_;
    std::map<std::string, std::string> uids_;
};

std::string owned_by(const std::string& uid) {
    return R"("ownerReferences":[{"controller":true,"uid":")" + uid + R"("}])";
}

TEST_F(Actions, AnApplyHasItsCreationsAndClusterWideObjects) {
    given({"deployments/shop/web", "configmaps/shop/busy"});
    write("deployments/shop/web", applier);
    write("configmaps/shop/busy", "autoscaler");
    write("replicasets/shop/web-1", "kube-controller-manager", owned_by("deployments/shop/web"));
    write("persistentvolumeclaims/shop/data-0", "kube-controller-manager");
    wait(1500ms);
    write("networkpolicies/shop/deny", applier);
    write("clusterroles/admin", applier);
    EXPECT_THAT(actions(), ElementsAre("web deny admin", "busy"));
    EXPECT_EQ(rows()[0], "changed Deployment deployments/shop/web by " + applier +
                             " (with NetworkPolicy deny, clusterroles admin)");
}

TEST_F(Actions, APauseAnotherToolOrAnotherNamespaceBeginsAnother) {
    write("configmaps/shop/a", applier);
    wait(request_pause_max);
    write("configmaps/shop/b", applier);
    write("configmaps/shop/c", "kubectl-create");
    write("configmaps/other/d", applier);
    wait(600ms);
    write("clusterroles/e", applier);
    EXPECT_THAT(actions(), ElementsAre("a", "b", "c", "d", "e"));
}

TEST_F(Actions, TheApiServersDelayForANewDefinitionEndsNoAction) {
    write("configmaps/shop/a", applier);
    wait(2100ms);
    write("example.com/carts/shop/b", applier);
    EXPECT_THAT(actions(), ElementsAre("a b"));
}

TEST_F(Actions, ALabelOrANameLinksNamespaces) {
    const std::string label = R"("labels":{"app.kubernetes.io/instance":"certs"})";
    write("deployments/certs/a", applier, label);
    wait(1s);
    write("rolebindings/kube-system/b", applier, label);
    wait(1min);
    write("networkpolicies/shop/deny", applier);
    write("networkpolicies/other/deny", applier);
    EXPECT_THAT(actions(), ElementsAre("a b", "deny deny"));
}

TEST_F(Actions, NoCommandChangesAnObjectTwice) {
    for (int round = 0; round < 2; ++round)
        for (const char* key : {"configmaps/shop/a", "configmaps/shop/b"})
            write(key, applier);
    remove("configmaps/shop/b");
    remove("configmaps/shop/a");
    write("configmaps/shop/a", applier);  // An undo.
    EXPECT_THAT(actions(), ElementsAre("a b", "a b", "b a", "a"));
}

TEST_F(Actions, AForcedReplacementIsOne) {
    given({"configmaps/shop/a"});
    remove("configmaps/shop/a");
    give_new_uid("configmaps/shop/a");
    write("configmaps/shop/a", "kubectl-replace");
    EXPECT_THAT(actions(), ElementsAre("a a"));
}

TEST_F(Actions, AnInventoryLinksDeletionsToOtherChanges) {
    const auto of = [](const std::string& application) {
        return R"("annotations":{"argocd.argoproj.io/tracking-id":")" + application +
               R"(:v1/Secret:shop/x"})";
    };
    given({"secrets/other/pruned"}, "argocd", of("one"));
    given({"secrets/shop/old"}, "kubectl-create");
    write("secrets/shop/a", "argocd", of("one"));
    write("secrets/shop/b", "argocd", of("two"));
    remove("secrets/other/pruned");
    write("secrets/shop/new", "kubectl-create");
    remove("secrets/shop/old");
    EXPECT_THAT(actions(), ElementsAre("a pruned", "b", "new", "old"));
}

TEST_F(Actions, AProgramThatCleansUpIsNotPartOfADeletionByHand) {
    given({"configmaps/shop/lock"}, "runner");
    given({"configmaps/shop/a"}, "helm");
    given({"secrets/shop/b", "secrets/other/c"}, "kubectl-create");
    for (const char* key : {"configmaps/shop/a", "configmaps/shop/lock", "secrets/shop/b", "secrets/other/c"})
        remove(key);
    EXPECT_THAT(actions(), ElementsAre("a b c", "lock"));
}

TEST_F(Actions, AManagedObjectCountsOnlyIfItIsDeletedAmongOthers) {
    given({"secrets/shop/b"});
    given({"secrets/shop/early", "secrets/shop/a", "secrets/shop/c", "secrets/shop/late", "secrets/other/d",
           "pods/shop/p"},
          "operator", owned_by("example.com/carts/shop/first"));
    remove("secrets/shop/early");
    wait(1s);
    for (const char* key :
         {"secrets/shop/a", "secrets/shop/b", "secrets/other/d", "pods/shop/p", "secrets/shop/c"})
        remove(key);
    wait(1s);
    remove("secrets/shop/late");
    EXPECT_THAT(actions(), ElementsAre("a b c"));
}

TEST_F(Actions, AnApplyIncludesWhatItPrunes) {
    given({"configmaps/shop/old", "namespaces/team", "configmaps/other/unrelated"});
    write("configmaps/shop/new", applier);
    wait(1s);
    remove("configmaps/shop/old");
    wait(1s);
    terminate("namespaces/team");
    remove("configmaps/other/unrelated");
    EXPECT_THAT(actions(), ElementsAre("new old team", "unrelated"));
}

TEST_F(Actions, TheEncryptedRootCertificateIsNoUsersObject) {
    write("namespaces/shop", applier);
    write_encrypted("configmaps/shop/kube-root-ca.crt");
    EXPECT_THAT(actions(), ElementsAre("shop"));
}

TEST_F(Actions, OwnersAndContainersAreFollowedTogether) {
    given({"example.com/tenants/acme", "configmaps/shop/a", "deployments/other/web"});
    given({"namespaces/shop"}, "operator", owned_by("example.com/tenants/acme"));
    given({"webhooks/hook"}, "operator", owned_by("namespaces/shop"));
    given({"replicasets/other/replaced"}, "operator", owned_by("deployments/other/web"));
    remove("example.com/tenants/acme");
    terminate("namespaces/shop", owned_by("example.com/tenants/acme"));
    wait(1min);
    for (const char* key :
         {"configmaps/shop/a", "replicasets/other/replaced", "namespaces/shop", "webhooks/hook"})
        remove(key);
    write("namespaces/shop", "operator", owned_by("other"));
    write("configmaps/shop/later", "kube-controller-manager");
    remove("configmaps/shop/later");
    EXPECT_THAT(actions(), ElementsAre("acme: shop a hook", "later"));
    EXPECT_THAT(rows("hook")[0], ::testing::EndsWith("(with webhooks hook)"));
}

TEST_F(Actions, ATeardownBeginsBeforeItsNamespaceIsDeleted) {
    given({"namespaces/shop", "secrets/shop/early", "secrets/shop/a", "secrets/shop/b", "secrets/other/c",
           "secrets/shop/changed"});
    for (const auto& [key, pause] : {std::pair{"secrets/shop/early", 6s},
                                     {"secrets/shop/a", 4s},
                                     {"secrets/shop/b", 1s},
                                     {"secrets/other/c", 3s}}) {
        remove(key);
        wait(pause);
    }
    write("secrets/shop/changed", applier);
    terminate("namespaces/shop");
    EXPECT_THAT(actions(), ElementsAre("early", "a b shop", "c", "changed"));
    EXPECT_EQ(rows()[1], "deleted Namespace namespaces/shop (with Secret a, Secret b)");
}

TEST_F(Actions, HelmsRecordEnclosesAnOperationWithItsPauses) {
    write_record(1, "deployed");
    given({"deployments/ops/web", "clusterroles/role", "configmaps/ops/old"}, "helm", of_release);
    write_record(2, "pending-upgrade");
    write("jobs/ops/hook", "helm");
    wait(2min);
    write("clusterroles/role", "helm", of_release);
    write("deployments/ops/web", "kubectl-edit", of_release);
    remove("configmaps/ops/old");
    wait(3min);
    write_record(1, "superseded");
    write_record(2, "deployed");
    write_record(2, "uninstalling");
    remove("clusterroles/role");
    remove(record_key(2));
    remove(record_key(1));
    remove("deployments/ops/web");
    EXPECT_THAT(actions(), ElementsAre("v2 hook role old v1 v2", "web", "v2 role v2 v1", "web"));
    EXPECT_THAT(rows()[0], ::testing::StartsWith("changed Release ops/app by helm"));
    EXPECT_EQ(rows()[2], "deleted Release ops/app by helm (with clusterroles role)");
}

TEST_F(Actions, AnOperationOfHelmTellsWhatItLacks) {
    write_record(1, "pending-install");
    EXPECT_TRUE(group_into_actions(changes_).at(0).may_lack_end);
    forget();
    write("clusterroles/role", "helm", of_release);
    EXPECT_TRUE(group_into_actions(changes_).at(0).may_lack_start);
}

TEST_F(Actions, EncryptedSecretsGoWithHelmAndKubectlOnly) {
    write_encrypted(record_key(1));
    write_encrypted("secrets/ops/a");
    wait(1min);
    write("deployments/ops/web", "helm", of_release);
    write_encrypted(record_key(1));
    write_encrypted("secrets/shop/b");
    write("configmaps/shop/busy", "autoscaler");
    write("configmaps/shop/c", applier);
    EXPECT_THAT(actions(), ElementsAre("v1 a web v1", "b c", "busy"));
    EXPECT_EQ(rows()[0], "created Release ops/app by helm (with Secret a, Deployment web)");
}

TEST_F(Actions, UnknownTimesLinkNothing) {
    knows_times = false;
    write("configmaps/shop/a", applier);
    write("configmaps/shop/b", applier);
    EXPECT_THAT(actions(), ElementsAre("a", "b"));
}

TEST_F(Actions, RepeatedChangesShareARow) {
    given({"configmaps/ops/busy"});
    for (int round = 0; round < 30; ++round)
        write("configmaps/ops/busy", "autoscaler");
    write("configmaps/ops/busy", "kubectl-edit");
    remove("configmaps/ops/busy");
    EXPECT_THAT(rows(), ElementsAre("changed ConfigMap configmaps/ops/busy by autoscaler (30 times)",
                                    "changed ConfigMap configmaps/ops/busy by kubectl-edit",
                                    "deleted ConfigMap configmaps/ops/busy"));
}

TEST(ResourceNames, AreThoseOfKubectl) {
    const std::multimap<std::string, std::string> folders{
        {"deploy", "deployments"},
        {"Deployment", "deployments"},
        {"deployments.apps", "deployments"},
        {"deployments.v1.apps", "deployments"},
        {"service", "services/specs"},
        {"svc", "services/specs"},
        {"services", "services/specs"},
        {"ingresses.networking.k8s.io", "ingress"},
        {"nodes", "minions"},
        {"NetworkPolicy", "networkpolicies"},
        {"clusterrole", "clusterroles"},
        {"crds", "apiextensions.k8s.io/customresourcedefinitions"},
        {"cart", "example.com/carts"},
        {"carts.example.com", "example.com/carts"},
        {"carts.v1.example.com", "example.com/carts"}};
    for (const auto& [typed, folder] : folders)
        for (const auto& [other_name, other] : folders)
            EXPECT_EQ(ResourceName(typed).matches(other), other == folder) << typed << " " << other;
    EXPECT_FALSE(ResourceName("carts.other.org").matches("example.com/carts"));
    EXPECT_FALSE(ResourceName("services.serving.knative.dev").matches("services/specs"));

    ResourceName short_name("ct");
    EXPECT_FALSE(short_name.matches("example.com/carts"));
    short_name.add_definition(
        parse_object(R"({"kind":"CustomResourceDefinition","metadata":{"uid":"u"},)"
                     R"("spec":{"group":"example.com","names":{"plural":"carts","shortNames":["ct"]}}})")
            .value());
    EXPECT_TRUE(short_name.matches("example.com/carts"));
}

TEST(ResourceNames, OfADefinitionCountOnlyInItsGroup) {
    const Object definition = parsed(
        any_cart, "",
        "'spec':{'group':'example.com','names':{'plural':'people','singular':'person','kind':'Human'}}");
    const auto is_meant = [&](const char* typed) {
        ResourceName name(typed);
        name.add_definition(definition);
        return name.matches("example.com/people");
    };
    for (const char* typed : {"person", "human", "person.example", "person.v1beta1.example.com"})
        EXPECT_TRUE(is_meant(typed)) << typed;
    for (const char* typed :
         {"cart", "person.other", "person.v1.other", "person.x1.example.com", "person.vx.example.com"})
        EXPECT_FALSE(is_meant(typed)) << typed;
    EXPECT_TRUE(ResourceName("people").matches("example.com/people"));
    EXPECT_FALSE(ResourceName("specs").matches("services/specs"));
}

TEST(ResourceNames, HaveEnglishPlurals) {
    const std::map<std::string, std::string> plurals{{"Class", "Classes"},    {"Status", "Statuses"},
                                                     {"Box", "Boxes"},        {"Patch", "Patches"},
                                                     {"Mesh", "Meshes"},      {"Policy", "Policies"},
                                                     {"Gateway", "Gateways"}, {"Endpoints", "Endpoints"},
                                                     {"Pod", "Pods"},         {"y", "ys"}};
    for (const auto& [singular, plural] : plurals)
        EXPECT_EQ(plural_of(singular), plural);
}

}  // namespace
}  // namespace kvbus::kvctl::kubernetes
