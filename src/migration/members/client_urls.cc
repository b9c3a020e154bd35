#include "migration/members/client_urls.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/log.h"
#include "migration/members/parallel.h"
#include "migration/source.h"
#include "net/dial.h"
#include "process/interruption.h"

namespace kvbus::migration {
namespace {

constexpr Duration url_poll_interval = std::chrono::milliseconds{50};

bool has_address(const std::vector<EtcdUrl>& urls, const EtcdUrl& url) {
    return std::ranges::count(urls, url.address, &EtcdUrl::address) > 0;
}

Result<pb::StatusReply> status_at(const Options& options, const EtcdUrl& url) {
    Result<Source> connection = Source::open(options, url, grpc::answer_timeout, "the server");
    return connection ? connection->status() : connection.error();
}

// A permanent error takes precedence over a transient one.
Result<void> check_each(const std::vector<EtcdUrl>& urls,
                        const std::function<Result<void>(const EtcdUrl&)>& check) {
    Result<void> all;
    for (const Result<void>& one : in_parallel(urls, check))
        if (!one && (all || is_transient(all.error()))) all = one;
    return all;
}

}  // namespace

Result<ClientUrls> ClientUrls::of(const Options& options, Target& target, std::uint64_t etcd_cluster) {
    const Result<MemberList> list = target.client().members();
    if (!list) return as_kvbus_error(list.error());
    ClientUrls all(options, etcd_cluster, list->header.cluster.value);
    for (const Member& member : list->members) {
        if (member.etcd_urls.empty()) {
            log_warn("kvbus's member " + member.name +
                     " has advertised no URL for etcd's clients, so none is checked");
            continue;
        }
        const auto urls = parse_etcd_urls("kvbus's member " + member.name, member.etcd_urls);
        if (!urls) return urls.error();
        const auto peer = wire::tcp_url_of(member.peer_url);
        const bool is_local = (options.to.stay_on_endpoints && member.id == list->header.node) ||
                              (peer && wire::is_loopback(*peer));
        for (const EtcdUrl& url : *urls) {
            if (!is_local && wire::is_loopback(url.address)) {
                log_warn(
                    fmt::format("kvbus's member {} advertises {}, which can be checked only on its own host",
                                member.name, text_of(url)));
            } else if (!has_address(options.skipped_urls, url) && !has_address(all.urls_, url)) {
                all.urls_.push_back(url);
            }
        }
    }
    return all;
}

Result<void> ClientUrls::check_port(const EtcdUrl& url) const {
    Result<Dialed> dialed = dial(url.address, monotonic_now() + grpc::answer_timeout);
    if (!dialed) return dialed.error();
    if (dialed->is_refused) return {};
    std::string problem = "this host does not reach it (" + dialed->failure + ")";
    if (std::exchange(dialed->socket, Descriptor())) {
        const Result<pb::StatusReply> status = status_at(*options_, url);
        if (!status && status.error().code == Code::closed) return status.error();
        const std::uint64_t cluster = status ? status->header().cluster_id() : 0;
        if (cluster == etcd_cluster_ || cluster == kvbus_cluster_) return {};
        problem = status ? "another cluster answers there"
                         : "another program listens there (" + status.error().message + ")";
    }
    return Error{Code::in_use,
                 fmt::format("kvbus advertises {0}, but {1}. Correct the member's client URLs, or, "
                             "if that is intended, pass --skip-client-urls {0}",
                             text_of(url), problem)};
}

Result<void> ClientUrls::check_available(const std::vector<EtcdUrl>& of_etcd) const {
    std::vector<EtcdUrl> others = urls_;
    if (std::erase_if(others, [&](const EtcdUrl& url) { return has_address(of_etcd, url); }) == 0)
        log_warn(
            "kvbus has other client URLs than etcd, so an etcd that is started again would serve stale "
            "data; disable etcd when you stop it");
    return check_each(others, [&](const EtcdUrl& url) { return check_port(url); });
}

Result<void> ClientUrls::check_no_etcd() const {
    std::vector<EtcdUrl> urls = options_->from;
    std::ranges::copy_if(urls_, std::back_inserter(urls),
                         [&](const EtcdUrl& url) { return !has_address(options_->from, url); });
    return check_each(urls, [&](const EtcdUrl& url) -> Result<void> {
        const Result<pb::StatusReply> status = status_at(*options_, url);
        if (!status && status.error().code == Code::closed) return status.error();
        if (!status || status->header().cluster_id() != etcd_cluster_) return {};
        return Error{Code::in_use, "etcd is running at " + text_of(url) + "; stop and disable it"};
    });
}

Result<void> ClientUrls::check_serves(const EtcdUrl& url) const {
    const Result<pb::StatusReply> status = status_at(*options_, url);
    if (!status) return status.error();
    const std::string at = " at " + text_of(url);
    if (status->header().cluster_id() == etcd_cluster_)
        return Error{Code::in_use,
                     "etcd runs again" + at + ", and serves stale data; stop and disable it now"};
    if (status->header().cluster_id() != kvbus_cluster_)
        return Error{Code::in_use, "another cluster answers" + at};
    if (!status->errors().empty())
        return Error{Code::unavailable, "its member" + at + " reports " + status->errors(0)};
    if (status->dbsizequota() > 0 && status->dbsizeinuse() > status->dbsizequota())
        return Error{Code::unavailable, "its member" + at + " is over its quota; raise quota-backend-bytes"};
    return {};
}

Result<void> ClientUrls::await_kvbus() const {
    const Instant begun = monotonic_now();
    LogGate gate(std::chrono::seconds{5});
    (void)gate.pass(begun);
    for (;;) {
        Result<void> serves = check_each(urls_, [&](const EtcdUrl& url) { return check_serves(url); });
        if (serves || !is_transient(serves.error()) ||
            monotonic_now() > begun + std::max(options_->timeout, grpc::answer_timeout))
            return serves;
        if (gate.pass(monotonic_now())) log_info("waiting for kvbus: " + serves.error().message);
        if (Result<void> waited = pause_for(url_poll_interval); !waited) return waited;
    }
}

Result<void> check_etcd_refuses(const Options& options) {
    return check_each(options.from, [](const EtcdUrl& url) -> Result<void> {
        const Result<Dialed> dialed = dial(url.address, monotonic_now() + grpc::answer_timeout);
        if (!dialed) return dialed.error();
        if (dialed->is_refused) return {};
        return Error{Code::in_use,
                     fmt::format("etcd may still run at {} ({}). Stop it; if you have made sure that it is "
                                 "down, leave that URL out of --from",
                                 text_of(url), dialed->socket ? "the port is open" : dialed->failure)};
    });
}

}  // namespace kvbus::migration
