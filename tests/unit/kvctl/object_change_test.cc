// What one write of an object says about its action.
#include "kvctl/kubernetes/actions/object_change.h"

#include <gmock/gmock.h>

#include "unit/kvctl/kubernetes_objects.h"

namespace kvbus::kvctl::kubernetes {
namespace {

// The write is made at 2026-03-10T12:00:10Z.
std::optional<ObjectChange> change_between(const std::string& before, const std::string& after,
                                           const std::string& key = "carts/shop/a",
                                           bool is_time_known = true) {
    const WatchEvent event{
        .is_put = !after.empty(), .kv = {"/r/" + key, after}, .previous = record(key, before)};
    const std::optional<Moment> time =
        is_time_known ? parse_time_of_day("2026-03-10T12:00:10Z") : std::nullopt;
    return object_change_in(event, "/r/", [&](Revision) { return time; });
}

std::string type_between(const std::string& before, const std::string& after,
                         const std::string& key = "carts/shop/a") {
    const std::optional<ObjectChange> change = change_between(before, after, key);
    return change ? text_of(change->type) : "none";
}

TEST(ObjectChanges, ADeletionIsWhereItsTerminationBegins) {
    const std::string active = stored(any_cart), ending = stored(any_cart, terminating_mark);
    EXPECT_EQ(type_between(active, ending), "deleted");
    EXPECT_EQ(type_between(active, ending, "pods/shop/a"), "deleted");
    EXPECT_EQ(type_between(ending, stored(any_cart, terminating_mark, "'spec':2")), "none");
    EXPECT_EQ(type_between(ending, ""), "none");
    EXPECT_EQ(type_between(ending, active), "changed");
}

TEST(ObjectChanges, WhatOnlyControllersDoIsNone) {
    const std::string first = stored(any_cart, "", "'spec':1"), second = stored(any_cart, "", "'spec':2");
    EXPECT_EQ(type_between(first, second, "pods/shop/a"), "none");
    EXPECT_EQ(type_between("", first, "pods/shop/a"), "created");
    EXPECT_EQ(type_between(first, "", "pods/shop/a"), "deleted");
    EXPECT_EQ(type_between(first, "", "leases/shop/a"), "none");
    EXPECT_EQ(type_between(first, stored(any_cart, controlling_owner, "'spec':2")), "none");
    EXPECT_EQ(type_between(first, stored(any_cart, "", "'spec':1,'status':1")), "none");
    const std::string account = stored("v1 ServiceAccount", "'name':'default'");
    EXPECT_EQ(type_between("", account), "none");
    EXPECT_EQ(type_between(account, stored("v1 ServiceAccount", "'name':'default'", "'secrets':[]")),
              "changed");
    for (const char* program :
         {"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet",
          "clusterrole-aggregation-controller", "api-priority-and-fairness-config-producer-v1"}) {
        const std::string own = stored(any_cart, written_by(program));
        EXPECT_EQ(type_between("", own), "none") << program;
        EXPECT_EQ(type_between(own, ""), "deleted") << program;
    }
    const std::string revived = "'managedFields':[{'manager':'kubelet','time':'2026-03-10T12:00:10Z'}]";
    EXPECT_EQ(type_between(first, stored(any_cart, revived)), "none");
    EXPECT_EQ(type_between(encrypted_value, stored(any_cart, revived)), "changed") << "the writer is unknown";
    EXPECT_EQ(type_between(stored(any_cart, terminating_mark), stored(any_cart, revived)), "changed");
}

TEST(ObjectChanges, AnUndecodedValueCountsIfItIsAnObject) {
    EXPECT_EQ(type_between("", "plain text"), "none");
    EXPECT_EQ(type_between("", ""), "none");
    EXPECT_EQ(type_between("", stored(any_cart), "no-object"), "none");
    EXPECT_EQ(type_between(encrypted_value, ""), "deleted");
    EXPECT_EQ(type_between(encrypted_value, stored(any_cart)), "changed");
    EXPECT_EQ(type_between(stored(any_cart), encrypted_value), "changed");
    EXPECT_EQ(type_between("", encrypted_value, "secrets/shop/kube-root-ca.crt"), "created");
    EXPECT_EQ(type_between("", encrypted_value, "configmaps/shop/a"), "created");
    EXPECT_EQ(type_between(stored("v1 ConfigMap"), "", "configmaps/shop/kube-root-ca.crt"), "deleted");
}

TEST(ObjectChanges, TheWriterIsKnownByANewerOrARecentEntry) {
    const auto entry = [](const std::string& manager, const std::string& second,
                          const std::string& subresource = "") {
        return "{'manager':'" + manager + "','subresource':'" + subresource +
               (second.empty() ? "'}" : "','time':'2026-03-10T12:00:" + second + "Z'}");
    };
    const auto writer = [](const std::string& before, const std::string& after, bool is_time_known = true) {
        return change_between(stored(any_cart, "'managedFields':[" + before + "]", "'spec':1"),
                              stored(any_cart, "'managedFields':[" + after + "]", "'spec':2"), "carts/shop/a",
                              is_time_known)
            .value()
            .manager;
    };
    const std::string old = entry("old", "07"), recent = entry("recent", "08"),
                      scaler = entry("scaler", "", "scale");
    EXPECT_EQ(writer(entry("old", "01"), old), "old");
    EXPECT_EQ(writer(old, old), "");
    EXPECT_EQ(writer(old, old + "," + entry("status", "10", "status")), "");
    EXPECT_EQ(writer(recent, recent), "recent");
    EXPECT_EQ(writer(recent, recent, false), "");
    EXPECT_EQ(writer(recent, entry("new", "08") + "," + recent), "new");
    EXPECT_EQ(writer(old + "," + scaler, old + "," + scaler), "scaler");
    EXPECT_EQ(writer(recent + "," + scaler, recent + "," + scaler), "recent");
    EXPECT_EQ(writer(recent + "," + entry("scaler", "01"), recent + "," + scaler), "scaler");
}

TEST(ObjectChanges, TheMainManagerIsAPersonsToolThenAnyProgramThenKubernetes) {
    const auto main_of = [](std::initializer_list<std::string> managers) {
        std::string entries = "{'manager':'kubectl-scale','subresource':'scale'}";
        for (const std::string& manager : managers)
            entries += ",{'manager':'" + manager + "'}";
        return main_manager_of(parsed(any_cart, "'managedFields':[" + entries + "]"));
    };
    EXPECT_EQ(main_of({}), "");
    EXPECT_EQ(main_of({"kubelet"}), "kubelet");
    EXPECT_EQ(main_of({"kubelet", "operator", "other"}), "operator");
    EXPECT_EQ(main_of({"operator", "kubectl-edit"}), "kubectl-edit");
    EXPECT_EQ(main_of({"operator", "terraform-provider-helm"}), "terraform-provider-helm");
}

TEST(ObjectChanges, HaveTheMarksOfTools) {
    const auto marked = [](const std::string& metadata) {
        return change_between(stored(any_cart, metadata), "").value();
    };
    EXPECT_EQ(marked("'labels':{'applyset.kubernetes.io/part-of':'set'}").inventory, "set");
    EXPECT_EQ(marked("'labels':{'kustomize.toolkit.fluxcd.io/name':'flux'}").inventory, "flux");
    EXPECT_EQ(marked("'annotations':{'argocd.argoproj.io/tracking-id':'argo:/Cart:shop/a'}").inventory,
              "argo");
    std::string labels = "'other':'other'";
    for (const std::string label : {"k8s-app", "app", "app.kubernetes.io/name", "app.kubernetes.io/instance",
                                    "app.kubernetes.io/part-of"}) {
        labels.append(",'").append(label).append("':'").append(label) += '\'';
        EXPECT_EQ(marked("'labels':{" + labels + "}").application, label);
    }
    const std::string release =
        "'annotations':{'meta.helm.sh/release-name':'app','meta.helm.sh/release-namespace':'ops'}";
    EXPECT_EQ(marked(release).release, "ops/app");
    EXPECT_EQ(marked(release + "," + controlling_owner).release, "");
    EXPECT_EQ(marked("").release, "");
}

TEST(ObjectChanges, HelmsRecordIsKnownByItsName) {
    using enum ObjectChange::Record;
    const auto with_status = [](const std::string& status) {
        return stored("v1 Secret", "'labels':{'status':'" + status + "'}");
    };
    const std::string name = "/ops/sh.helm.release.v1.my.v2.app.v3", deployed = with_status("deployed");
    EXPECT_EQ(change_between("", deployed, "configmaps" + name)->release, "ops/my.v2.app");
    EXPECT_EQ(change_between("", deployed, "secrets" + name)->record, settled);
    EXPECT_EQ(change_between(encrypted_value, "", "secrets" + name)->record, settled);
    EXPECT_EQ(change_between("", encrypted_value, "secrets" + name)->record, encrypted);
    for (const char* status : {"pending-rollback", "uninstalling"})
        EXPECT_EQ(change_between("", with_status(status), "secrets" + name)->record, pending);
    for (const char* key : {"carts/ops/sh.helm.release.v1.app.v1", "secrets/ops/sh.helm.release.v1.app",
                            "secrets/ops/a-long-name-of-a-secret.v1"})
        EXPECT_EQ(change_between("", deployed, key)->record, none) << key;
}

}  // namespace
}  // namespace kvbus::kvctl::kubernetes
