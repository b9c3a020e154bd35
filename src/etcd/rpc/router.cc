#include "etcd/rpc/router.h"

#include <algorithm>
#include <utility>

#include "etcd/pages.h"
#include "etcd/rpc/call.h"

namespace kvbus::etcd {
namespace {

Page refusal(int status, GrpcCode code, const std::string& text) {
    return {status, Content::json, json_of(Status{code, text})};
}

std::string_view query_of(const RequestHead& head, std::string_view path) {
    return std::string_view(head.target).substr(std::min(head.target.size(), path.size() + 1));
}

bool is_served_at(PortKind port, const Method& method) {
    if (port != PortKind::peer) return port == PortKind::client;
    return method.name().starts_with("Cluster/") || method.name() == "Auth/Authenticate";
}

Page page_for(const RequestHead& head, std::string_view path, const Method* method, const Gateway& gateway) {
    if (method != nullptr && !head.is_post)
        return refusal(405, GrpcCode::unimplemented, "Method Not Allowed: send the request by POST");
    if (method != nullptr)
        return refusal(403, GrpcCode::permission_denied, "a web page may not call this server");
    if (auto page = page_at(path, query_of(head, path), gateway)) return std::move(*page);
    return refusal(404, GrpcCode::not_found,
                   path.starts_with("/v2") ? "Not Found: only etcd's API v3 is served" : "Not Found");
}

// Counts the call if it is refused.
bool refuses(Gateway& gateway, const Method& method, const RequestHead& head, Origin& origin) {
    if (method.run == nullptr) return false;
    const std::optional<Refusal> reason = gateway.admission.judge(
        gateway.iteration_began, origin.account, method.kind(), head.timeout.value_or(Duration::max()));
    if (!reason) return false;
    ++gateway.recent_refusals;
    gateway.shared.overload.note_refusal(
        *reason, [&] { return std::string(method.name()) + ", by " + origin.client.name(); });
    gateway.shared.meter.refused(method, errors::too_many_requests.code);
    return true;
}

std::shared_ptr<Receiver> begin_call(Gateway& gateway, const Method& method, RequestHead head,
                                     const std::shared_ptr<Origin>& origin, Responder& responder) {
    if (!refuses(gateway, method, head, *origin)) {
        auto call = gateway.call_slots.make_shared<Call>(gateway, method, std::move(head), origin, responder);
        call->start();
        return call;
    }
    const Status& status = errors::too_many_requests;
    if (head.is_grpc) {
        responder.end(status);
    } else {
        responder.respond(forms_of(status.code).http_status, Content::json, json_of(status));
    }
    return nullptr;
}

}  // namespace

bool drops(Gateway& gateway, const RequestHead& head, Origin& origin) {
    if (gateway.recent_refusals < admission::explained_refusals_max || !head.is_grpc) return false;
    const Method* method = find_grpc_method(head.target);
    return method != nullptr && refuses(gateway, *method, head, origin);
}

// API calls from web pages are refused, to prevent cross-site request forgery.
std::shared_ptr<Receiver> route(Gateway& gateway, RequestHead head, const std::shared_ptr<Origin>& origin,
                                Responder& responder) {
    const std::string_view path = std::string_view(head.target).substr(0, head.target.find('?'));
    const Method* method = head.is_grpc ? find_grpc_method(path) : find_json_method(path);
    if (method != nullptr && !is_served_at(origin->port, *method)) method = nullptr;
    if (!head.is_grpc && !gateway.options.serves_json) method = nullptr;
    if (method != nullptr && head.is_post && !head.is_from_web_page)
        return begin_call(gateway, *method, std::move(head), origin, responder);
    if (head.is_grpc) {
        responder.end({GrpcCode::unimplemented, "unknown method " + std::string(path)});
    } else if (auto check = begin_health_check(path, query_of(head, path), gateway, responder)) {
        return check;
    } else {
        const Page page = page_for(head, path, method, gateway);
        responder.respond(page.status, page.content, page.body);
    }
    return nullptr;
}

}  // namespace kvbus::etcd
