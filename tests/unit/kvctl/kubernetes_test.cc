// How kvctl reads and merges Kubernetes' keys and objects.
#include <map>

#include <gmock/gmock.h>

#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/merge.h"
#include "kvctl/text_forms.h"
#include "kvctl/values/decoder.h"
#include "kvctl/values/difference.h"
#include "unit/kvctl/kubernetes_objects.h"

namespace kvbus::kvctl::kubernetes {
namespace {

using ::testing::ElementsAre;

TEST(KubernetesLayout, FindsTheNamespaceOfAKey) {
    for (const std::string resource : {"pods", "services/specs", "example.com/carts"}) {
        const std::string key = "/r/" + resource + "/specs/web";
        const ObjectPath path = path_of("/r/", key).value();
        EXPECT_THAT((std::array{path.resource, path.space, path.name}),
                    ElementsAre(resource, "specs", "web"));
        EXPECT_EQ(key_at("/r/", path), key);
    }
    for (const char* key :
         {"/r/example.com/specs/global", "/r/clusterroles/specs", "/r/minions/node.example.com"})
        EXPECT_EQ(path_of("/r/", key).value().space, "") << key;
    for (const char* key : {"/x/pods/specs/a", "/r/", "/r/pods/", "/r/pods/a/b/c"})
        EXPECT_FALSE(path_of("/r/", key)) << key;
    EXPECT_EQ(definition_of("example.com/carts"), "carts.example.com");
    EXPECT_EQ(definition_of("services/specs"), "");
}

TEST(KubernetesLayout, FindsTheStateBeforeADeletionBegan) {
    const auto version = [](std::uint64_t revision, const std::string& value) {
        return WatchEvent{.is_put = !value.empty(),
                          .kv = {.value = value, .mod_revision = Revision{revision}}};
    };
    const std::string active = json_object("Cart", R"("uid":"c")"),
                      terminating =
                          json_object("Cart", R"("uid":"c","deletionTimestamp":"2026-03-10T12:00:00Z")");
    const std::vector versions{version(10, active), version(20, terminating), version(30, terminating),
                               version(40, ""), version(50, active)};
    EXPECT_EQ(last_deletion(versions), Revision{40});
    EXPECT_EQ(last_deletion(std::span(versions).first(1)), Revision{});
    for (const auto& [until, intact] :
         std::map<std::uint64_t, std::uint64_t>{{15, 15}, {20, 19}, {45, 19}, {55, 55}})
        EXPECT_EQ(*last_intact(versions, Revision{until}), Revision{intact});
    EXPECT_EQ(last_intact(std::span(versions).subspan(1), Revision{40}).error().code, Code::key_not_found);
}

TEST(KubernetesObject, IsStoredAgainWithoutLoss) {
    const std::string labels =
        field(11, field(1, "a") + field(2, "1")) + field(11, field(1, "b") + field(2, ""));
    for (const std::string& value :
         {protobuf_object("Deployment", 3,
                          field(2, field(9, "x") + field(9, "y")) + field(3, "s") + number_field(8, 1),
                          labels),
          json_object("Cart", R"("uid":"c")",
                      R"("spec":{"large":9007199254740993,"exact":0.10,"none":null,"list":[{}]})") +
              "\n"})
        EXPECT_EQ(encode(parse_object(value).value()), value);
}

TEST(KubernetesObject, NamesAManagerOnlyForANewerTime) {
    const auto managed_by = [](const std::string& name, const std::string& time) {
        return parse_object(json_object("Cart", R"("uid":"c","managedFields":[{"manager":")" + name +
                                                    R"(","time":"2026-03-10T)" + time + R"(Z"}])"))
            .value();
    };
    const Object first = managed_by("helm", "12:00:00"), second = managed_by("kubectl-edit", "12:00:01");
    EXPECT_EQ(manager_of_change(first, second), "kubectl-edit");
    EXPECT_EQ(manager_of_change(second, first), "");
    EXPECT_EQ(manager_of_change(first, first), "");
}

TEST(KubernetesLayout, KnowsWhichResourcesUsersDoNotWrite) {
    EXPECT_THAT(bookkeeping_folders(""),
                ElementsAre("leases/", "leasecandidates/", "events/", "masterleases/", "peerserverleases/",
                            "ranges/", "ipaddresses/", "storageversions/"));
    EXPECT_THAT(controller_folders(""),
                ElementsAre("pods/", "minions/", "csinodes/", "replicasets/", "endpointslices/",
                            "services/endpoints/", "controllerrevisions/", "resourceslices/",
                            "volumeattachments/", "csistoragecapacities/"));
}

TEST(KubernetesLayout, FindsTheNextDeletionOnlyAfterTheRevision) {
    const std::vector<WatchEvent> versions{{.is_put = false, .kv = {.mod_revision = Revision{10}}},
                                           {.is_put = true, .kv = {.mod_revision = Revision{20}}},
                                           {.is_put = false, .kv = {.mod_revision = Revision{30}}}};
    for (const auto& [after, next] : std::map<std::uint64_t, std::uint64_t>{{9, 10}, {10, 30}, {30, 0}})
        EXPECT_EQ(next_deletion(versions, Revision{after}).value, next);
}

TEST(KubernetesObject, IsDerivedOrManagedByItsKindAndItsMarks) {
    const auto role_of = [](const std::string& type, const std::string& metadata) {
        const Object object = parsed(type, metadata);
        return std::string(object.is_derived() ? "derived" : "") + (object.is_managed() ? "+managed" : "");
    };
    const std::map<std::string, std::string> marks{
        {"'name':'kube-root-ca.crt'", "v1 ConfigMap"},
        {"'labels':{'kube-aggregator.kubernetes.io/automanaged':'true'}",
         "apiregistration.k8s.io/v1 APIService"},
        {"'labels':{'endpoints.kubernetes.io/managed-by':'controller'}", "v1 Endpoints"},
        {"'annotations':{'endpoints.kubernetes.io/last-change-trigger-time':'now'}", "v1 Endpoints"}};
    for (const auto& [mark, marked_type] : marks)
        for (const auto& [other_mark, type] : marks)
            EXPECT_EQ(role_of(type, mark), type == marked_type ? "derived+managed" : "") << type << mark;
    for (const char* type : {"v1 Pod", "apps/v1 ReplicaSet", "apps/v1 ControllerRevision", "batch/v1 Job",
                             "discovery.k8s.io/v1 EndpointSlice"}) {
        EXPECT_EQ(role_of(type, controlling_owner), "derived+managed") << type;
        EXPECT_EQ(role_of(type, plain_owner), "") << type;
    }
    EXPECT_EQ(role_of("apps/v1 Deployment", controlling_owner), "+managed");
    EXPECT_EQ(role_of("v1 ServiceAccount", "'name':'default'"), "derived");
    EXPECT_EQ(role_of("v1 ServiceAccount", "'name':'builder'"), "");
    for (const int is_controller : {0, 1})
        EXPECT_EQ(
            parse_object(protobuf_object("ReplicaSet", 1, "", field(13, number_field(6, is_controller))))
                ->is_derived(),
            is_controller == 1);
}

TEST(KubernetesObject, OnlyATokenBelongsToItsServiceAccount) {
    const std::string metadata =
        plain_owner + ",'annotations':{'kubernetes.io/service-account.uid':'account'}";
    EXPECT_THAT(parsed("v1 Secret", metadata).owner_uids(), ElementsAre("o", "account"));
    EXPECT_THAT(parsed("v1 ConfigMap", metadata).owner_uids(), ElementsAre("o"));
    EXPECT_THAT(parsed("v1 Secret", plain_owner).owner_uids(), ElementsAre("o"));
}

TEST(KubernetesObject, IsToldFromAManifestThatSomebodyHasStored) {
    const std::string cbor(values::cbor_magic),
        too_deep = "'spec':" + std::string(999, '[') + std::string(999, ']');
    for (const std::string& value :
         {stored(any_cart), stored(any_cart, "'creationTimestamp':'2026'", too_deep),
          deployment(1, 1, "", ""), encrypted_value, cbor + "apiVersion",
          std::string("apiVersion: v1\nkind: Pod\nmetadata:\n  uid: u\n")})
        EXPECT_TRUE(is_stored_object(value)) << value;
    for (const std::string& value :
         {json_object("Cart", R"("creationTimestamp":"2026")"), json_object("Cart", "", R"("uid":"u")"),
          json_object("", R"("uid":"u")"), stored(any_cart, "", too_deep), cbor + "other",
          std::string(R"({"kind":"Cart","metadata":{"uid":"u"}})"),
          std::string(R"({"apiVersion":"v1","uid":"u","creationTimestamp":"2026"})"),
          "[" + stored(any_cart, "'creationTimestamp':'2026'") + "]",
          std::string("apiVersion: v1\nkind: Pod\nmetadata: {}\n"),
          std::string("apiVersion: v1\nmetadata:\n  uid: u\n"),
          std::string("a: b\nkind: Pod\nmetadata:\n  uid: u\n")})
        EXPECT_FALSE(is_stored_object(value)) << value;
}

TEST(KubernetesObject, IsNotParsedIfEncodingItWouldChangeIt) {
    const std::string magic(values::protobuf_magic), type = field(1, "v1") + field(2, "Widget");
    ASSERT_TRUE(parse_object(magic + field(1, type) + field(2, field(2, "a") + field(3, "b"))));
    for (const std::string& rest :
         {field(1, type) + field(2, field(3, "b") + field(2, "a")), field(1, type) + field(3, ""),
          field(2, type) + field(2, ""), field(1, field(1, "v1")) + field(2, ""),
          field(1, type) + field(2, number_field(1, 5))})
        EXPECT_FALSE(parse_object(magic + rest)) << printable(rest);
}

TEST(KubernetesObject, TerminatesOnlyWithATimeInItsMetadata) {
    EXPECT_TRUE(is_terminating(stored(any_cart, terminating_mark)));
    EXPECT_TRUE(is_terminating(protobuf_object("Deployment", 1, "", field(9, number_field(1, 5)))));
    EXPECT_FALSE(is_terminating(stored(any_cart, "'deletionTimestamp':null")));
    EXPECT_FALSE(is_terminating(stored(any_cart, "", terminating_mark)));
}

TEST(KubernetesObject, ADefinitionHasOneVersionOrAList) {
    const Object definition =
        parsed(any_cart, "", "'spec':{'version':'v1','versions':[{'name':'v2'},{'name':'v3'}]}");
    EXPECT_TRUE(has_version(definition, "v1"));
    EXPECT_TRUE(has_version(definition, "v3"));
    EXPECT_FALSE(has_version(definition, "v4"));
}

TEST(KubernetesObject, NamesTheKeyThatEncryptsIt) {
    const std::string message = field(1, "data") + field(2, "id");
    EXPECT_EQ(encryption_key_of("k8s:enc:aescbc:v1:key1:a:b"), "aescbc:v1:key1");
    EXPECT_EQ(encryption_key_of("k8s:enc:kms:v1:vault:" + message), "kms:v1:vault");
    EXPECT_EQ(encryption_key_of("k8s:enc:kms:v2:vault:" + message), "kms:v2:vault:id");
    EXPECT_EQ(encryption_key_of("k8s:enc:kms:v2:vault:\xff"), "kms:v2:vault");
    EXPECT_EQ(encryption_key_of("k8s:enc:aescbc:v1"), "aescbc");
    EXPECT_EQ(encryption_key_of(stored(any_cart)), "");
}

TEST(KubernetesMerge, TakesBackOnlyTheMembersThatTheMistakeHasChanged) {
    struct Case {
        const char *present, *mistake, *wanted, *result;  // No result: a conflict.
    };
    const auto with_spec = [](const std::string& spec) {
        return parsed(any_cart, "", "'spec':{" + spec + "}");
    };
    for (const auto& [present, mistake, wanted, result] : {
             Case{"'a':2,'b':5", "'a':2", "", "'b':5"},
             Case{"'b':5", "", "'a':1", "'a':1,'b':5"},
             Case{"'a':2", "'a':2,'b':5", "'a':1,'b':5", "'a':1"},
             Case{"'a':1,'b':2", "'a':2,'b':2", "'a':1,'b':1", "'a':1,'b':1"},
             Case{"'m':{'a':2,'b':5}", "'m':{'a':2}", "", "'m':{'b':5}"},
             Case{"'m':{'a':3}", "'m':{'a':2}", "'m':{'a':1}", nullptr},
             Case{"", "'m':{'a':2}", "'m':{'a':1}", nullptr},
             Case{"'m':{'b':5}", "'m':2", "'m':{'a':1}", nullptr},
             Case{"'l':[2,5]", "'l':[2]", "'l':[1]", nullptr},
         }) {
        const std::optional<Object> merged =
            without_change(with_spec(present), with_spec(mistake), with_spec(wanted));
        ASSERT_EQ(merged.has_value(), result != nullptr) << present;
        EXPECT_TRUE(!merged || declare_the_same(*merged, with_spec(result))) << present;
    }
    EXPECT_TRUE(
        declare_the_same(with_spec("'a':[{'x':1,'y':2}],'b':2"), with_spec("'b':2,'a':[{'y':2,'x':1}]")));
    EXPECT_FALSE(declare_the_same(with_spec("'l':[1,2]"), with_spec("'l':[2,1]")));
}

TEST(KubernetesMerge, LeavesTheAnnotationsOfControllersAndOfALaterApply) {
    const auto after_undo = [](const std::string& name, const char* present) {
        const auto annotated = [&](const char* value) {
            return parsed(any_cart, "'annotations':{'" + name + "':'" + value + "'}");
        };
        const std::optional<Object> merged =
            without_change(annotated(present), annotated("2"), annotated("1"));
        return merged ? text_at(merged->root, {"metadata", "annotations", name}) : "conflict";
    };
    for (const char* name :
         {"deployment.kubernetes.io/revision", "pv.kubernetes.io/bind-completed",
          "volume.kubernetes.io/selected-node", "volume.beta.kubernetes.io/storage-provisioner",
          "autoscaling.alpha.kubernetes.io/conditions", "autoscaling.alpha.kubernetes.io/current-metrics",
          "deprecated.daemonset.template.generation"})
        EXPECT_EQ(after_undo(name, "2"), "2") << name;
    const std::string applied = "kubectl.kubernetes.io/last-applied-configuration";
    EXPECT_EQ(after_undo(applied, "2"), "1");
    EXPECT_EQ(after_undo(applied, "3"), "3");
    EXPECT_EQ(after_undo("owner", "2"), "1");
    EXPECT_EQ(after_undo("owner", "3"), "conflict");
}

TEST(KubernetesMerge, ANewSpecLeavesTheNumberOfARollout) {
    const Object present =
        parsed(any_cart, "'annotations':{'deployment.kubernetes.io/revision':'7'}", "'spec':2");
    const Object merged = without_change(present, present, parsed(any_cart, "", "'spec':1")).value();
    EXPECT_EQ(text_at(merged.root, {"metadata", "annotations", "deployment.kubernetes.io/revision"}), "7");
}

TEST(KubernetesObject, HasItsMapsInTheOrderOfTheirKeys) {
    const std::string a = field(11, field(1, "a") + field(2, "")),
                      b = field(11, field(1, "b") + field(2, ""));
    EXPECT_EQ(encode(parse_object(protobuf_object("Widget", 1, "", b + a)).value()),
              protobuf_object("Widget", 1, "", a + b));
}

TEST(KubernetesMerge, RaisesAGenerationOnlyForANewSpec) {
    const auto generation_after = [](const Object& present, const Object& wanted) {
        return text_at(without_change(present, present, wanted).value().root, {"metadata", "generation"});
    };
    const Object fourth = parsed(any_cart, "'generation':4", "'spec':2"),
                 ninth = parsed(any_cart, "'generation':9");
    EXPECT_EQ(generation_after(fourth, parsed(any_cart, "", "'spec':1")), "5");
    EXPECT_EQ(generation_after(fourth, parsed(any_cart, "'labels':{'a':'b'}", "'spec':2")), "4");
    EXPECT_EQ(generation_after(parsed(any_cart, "", "'spec':2"), parsed(any_cart, "", "'spec':1")), "");
    EXPECT_EQ(number_at(recreated(fourth, nullptr).root, {"metadata", "generation"}), 5);
    EXPECT_EQ(number_at(recreated(fourth, &ninth).root, {"metadata", "generation"}), 10);
    EXPECT_EQ(number_at(recreated(ninth, &fourth).root, {"metadata", "generation"}), 10);
}

TEST(KubernetesMerge, GivesTheFieldsBackToTheirManagersUnlessSomebodyHasWrittenSince) {
    const auto version = [](const std::string& name, const std::string& spec) {
        return parsed(any_cart,
                      "'managedFields':[{'manager':'" + name + "'},{'manager':'" + name +
                          " status','subresource':'status'}]",
                      "'spec':{" + spec + "}");
    };
    const auto managers_after = [&](const std::string& present) {
        const Object merged =
            without_change(version("present", present), version("mistake", "'a':2"), version("old", "'a':1"))
                .value();
        std::vector<std::string> names;
        for (const Node& entry : items_at(merged.root, {"metadata", "managedFields"}))
            names.push_back(entry.string_at("manager"));
        return names;
    };
    EXPECT_THAT(managers_after("'a':2"), ElementsAre("old", "present status"));
    EXPECT_THAT(managers_after("'a':2,'b':5"), ElementsAre("present", "present status"));
}

TEST(Workloads, ShowTheirImagesWithoutSchemas) {
    const values::Decoder decoder{values::Schema{}};
    const auto with_image = [](const std::string& image) {
        return deployment(1, 1, field(2, field(2, field(1, "main") + field(2, image))), "");
    };
    const std::string one = with_image("web:1"), two = with_image("web:2");
    EXPECT_THAT(values::difference_lines(decoder.decode(one), decoder.decode(two), 10),
                ElementsAre(::testing::HasSubstr("spec.template.spec.containers[main].image")));
}

TEST(Secrets, AreHiddenInEachStorageFormat) {
    const values::Decoder decoder{values::Schema{}};
    for (const std::string& value :
         {std::string("apiVersion: v1\ndata:\n  pw: aHVudGVyMg==\nkind: Secret\nmetadata: {}\n"),
          std::string(values::cbor_magic) + "Ddata BpwGhunter2DkindFSecret",
          R"({"kind":"Secret","data":"hunter2","deep":)" + std::string(99, '[') + std::string(99, ']') + "}"})
        EXPECT_EQ(decoder.decode(value).text(), "(hidden)\n");
}

TEST(TextForms, EscapeCharactersThatReorderText) {
    const std::string reversing = "a" + utf8(0x202e) + "b\xc3\xa4";
    EXPECT_EQ(printable(reversing), "a\\u202eb\xc3\xa4");
    EXPECT_EQ(go_quoted(reversing), "\"a\\u202eb\xc3\xa4\"");
    EXPECT_EQ(json_string(reversing), go_quoted(reversing));
}

}  // namespace
}  // namespace kvbus::kvctl::kubernetes
