#include "kvctl/kubernetes/protobuf_fields.h"

#include <algorithm>

namespace kvbus::kvctl::kubernetes {
namespace {

using Field = ProtobufField;
using enum ProtobufField::Form;

constexpr Field time_fields[] = {{1, "seconds", number}};
constexpr Field owner_fields[] = {{1, "kind"}, {3, "name"}, {4, "uid"}, {6, "controller", number}};
constexpr Field manager_fields[] = {{1, "manager"}, {4, "time", message, time_fields}, {8, "subresource"}};
constexpr Field metadata_fields[] = {{1, "name"},
                                     {3, "namespace"},
                                     {5, "uid"},
                                     {7, "generation", number},
                                     {9, "deletionTimestamp"},
                                     {11, "labels", map},
                                     {12, "annotations", map},
                                     {13, "ownerReferences", message, owner_fields, true},
                                     {14, "finalizers", bytes, {}, true},
                                     {17, "managedFields", message, manager_fields, true}};
constexpr Field metadata_field{1, "metadata", message, metadata_fields}, status_field{3, "status"};

constexpr Field port_fields[] = {{5, "nodePort", number}};
constexpr Field service_spec[] = {{1, "ports", message, port_fields, true},
                                  {3, "clusterIP"},
                                  {12, "healthCheckNodePort", number},
                                  {18, "clusterIPs", bytes, {}, true}};
constexpr Field ingress_fields[] = {{1, "ip"}};
constexpr Field load_balancer_fields[] = {{1, "ingress", message, ingress_fields, true}};
constexpr Field service_status[] = {{1, "loadBalancer", message, load_balancer_fields}};
constexpr Field pod_spec[] = {{10, "nodeName"}};
constexpr Field pod_status[] = {{6, "podIP"}, {12, "podIPs", bytes, {}, true}};
constexpr Field node_spec[] = {{1, "podCIDR"}, {7, "podCIDRs", bytes, {}, true}};
constexpr Field device_fields[] = {{2, "driver"}, {3, "pool"}, {4, "device"}};
constexpr Field devices_fields[] = {{1, "results", message, device_fields, true}};
constexpr Field allocation_fields[] = {{1, "devices", message, devices_fields}};
constexpr Field consumer_fields[] = {{5, "uid"}};
constexpr Field device_claim_status[] = {{1, "allocation", message, allocation_fields},
                                         {2, "reservedFor", message, consumer_fields, true}};
constexpr Field csi_fields[] = {{1, "driver"}, {2, "volumeHandle"}};
constexpr Field volume_source[] = {{22, "csi", message, csi_fields}};
constexpr Field claim_spec[] = {{3, "volumeName"}};
constexpr Field claim_reference[] = {{4, "uid"}};
constexpr Field volume_spec[] = {{2, "persistentVolumeSource", message, volume_source},
                                 {4, "claimRef", message, claim_reference},
                                 {5, "persistentVolumeReclaimPolicy"}};
constexpr Field lease_spec[] = {{1, "holderIdentity"}, {2, "leaseDurationSeconds", number}};

constexpr Field plain_object[] = {metadata_field};
constexpr Field object_with_status[] = {metadata_field, {2, "spec", message}, status_field};
constexpr Field service_object[] = {
    metadata_field, {2, "spec", message, service_spec}, {3, "status", message, service_status}};
constexpr Field pod_object[] = {
    metadata_field, {2, "spec", message, pod_spec}, {3, "status", message, pod_status}};
constexpr Field node_object[] = {metadata_field, {2, "spec", message, node_spec}, status_field};
constexpr Field device_claim_object[] = {
    metadata_field, {2, "spec", message}, {3, "status", message, device_claim_status}};
constexpr Field claim_object[] = {metadata_field, {2, "spec", message, claim_spec}, status_field};
constexpr Field volume_object[] = {metadata_field, {2, "spec", message, volume_spec}, status_field};
constexpr Field lease_object[] = {metadata_field, {2, "spec", message, lease_spec}};
constexpr Field config_map_object[] = {metadata_field, {2, "data", map}, {3, "binaryData", map}};
constexpr Field secret_object[] = {metadata_field, {2, "data", map}};
constexpr Field allocation_object[] = {metadata_field, {2, "range"}, {3, "data"}};

constexpr std::pair<std::string_view, std::span<const Field>> special_types[] = {
    {"Service", service_object},
    {"PersistentVolumeClaim", claim_object},
    {"PersistentVolume", volume_object},
    {"Lease.coordination.k8s.io", lease_object},
    {"ConfigMap", config_map_object},
    {"Secret", secret_object},
    {"Pod", pod_object},
    {"Node", node_object},
    {"ResourceClaim.resource.k8s.io", device_claim_object},
    {"RangeAllocation", allocation_object}};

constexpr std::string_view kinds_with_status[] = {"APIService",
                                                  "CertificateSigningRequest",
                                                  "CronJob",
                                                  "CustomResourceDefinition",
                                                  "DaemonSet",
                                                  "Deployment",
                                                  "FlowSchema",
                                                  "HorizontalPodAutoscaler",
                                                  "Ingress",
                                                  "Job",
                                                  "Namespace",
                                                  "PodCertificateRequest",
                                                  "PodDisruptionBudget",
                                                  "PriorityLevelConfiguration",
                                                  "ReplicaSet",
                                                  "ReplicationController",
                                                  "ResourceQuota",
                                                  "ServiceCIDR",
                                                  "StatefulSet",
                                                  "StorageVersion",
                                                  "StorageVersionMigration",
                                                  "ValidatingAdmissionPolicy",
                                                  "VolumeAttachment"};

// Kinds whose field 3 is no status.
constexpr std::string_view kinds_without_status[] = {
    "CSIStorageCapacity", "ClusterRole",    "ClusterRoleBinding", "ControllerRevision",
    "EndpointSlice",      "Event",          "PriorityClass",      "RoleBinding",
    "RuntimeClass",       "ServiceAccount", "StorageClass",       "VolumeAttributesClass"};

bool is_among(std::span<const std::string_view> kinds, std::string_view type) {
    return std::ranges::count(kinds, type.substr(0, type.find('.'))) > 0;
}

}  // namespace

std::span<const ProtobufField> fields_of(std::string_view type) {
    for (const auto& [name, fields] : special_types)
        if (name == type) return fields;
    if (is_among(kinds_with_status, type)) return object_with_status;
    return plain_object;
}

bool is_known_type(std::string_view type) {
    return fields_of(type).size() > 1 || is_among(kinds_without_status, type);
}

}  // namespace kvbus::kvctl::kubernetes
