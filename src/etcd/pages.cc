#include "etcd/pages.h"

#include <fmt/format.h>

#include "etcd/monitoring/health.h"

namespace kvbus::etcd {
namespace {

HealthState health_state_of(const Gateway& gateway) {
    const ClusterView& cluster = gateway.cluster;
    HealthState state{.is_cut_off = !cluster.outage().empty(),
                      .reaches_any_node = cluster.reaches_any_node(),
                      .has_leader = cluster.has_leader(),
                      .is_migrating = gateway.is_migrating(),
                      .is_ready_as_learner = !follows_etcd(gateway.options.form)};
    if (const wire::NodeStatus* own = cluster.own_status()) {
        state.is_learner = own->is_learner;
        state.is_witness = own->role == "witness";
        state.is_blank_witness = own->is_blank_witness != 0;
        state.is_stood_in_for = own->is_stood_in_for != 0;
        state.has_witness = !own->witnesses.empty();
        for (const Alarm& alarm : gateway.alarms_with(own->alarms))
            state.alarms.push_back(etcd_name_of(alarm));
    }
    return state;
}

std::optional<Page> counted_health_page(std::string_view path, std::string_view query,
                                        const HealthState& state, CallMeter& meter) {
    std::optional<Page> page = health_page(path, query, state);
    if (path == "/health") ++(page->status == 200 ? meter.passed_health_checks : meter.failed_health_checks);
    return page;
}

// A request that waits for a read. Its body is ignored.
class HealthCheck final : public Receiver {
  public:
    explicit HealthCheck(std::shared_ptr<ReadProbe::OnRead> respond) : respond_(std::move(respond)) {}

    void receive(std::string_view /*piece*/) override {}
    void end_of_body() override {}
    [[nodiscard]] bool wants_more() const override { return true; }
    void drained() override {}
    void detach() override { respond_.reset(); }

  private:
    std::shared_ptr<ReadProbe::OnRead> respond_;
};

}  // namespace

std::shared_ptr<Receiver> begin_health_check(std::string_view path, std::string_view query, Gateway& gateway,
                                             Responder& responder) {
    const HealthRead read = read_needed_by(path, query, health_state_of(gateway));
    if (read == HealthRead::none) return nullptr;
    const auto respond =
        std::make_shared<ReadProbe::OnRead>([path = std::string(path), query = std::string(query), read,
                                             &gateway, &responder](bool has_succeeded) {
            HealthState state = health_state_of(gateway);
            if (!has_succeeded) state.failed_read = read;
            const Page page = *counted_health_page(path, query, state, gateway.shared.meter);
            responder.respond(page.status, page.content, page.body);
        });
    auto& probe = read == HealthRead::linearizable ? gateway.linearizable_probe : gateway.serializable_probe;
    probe.read(respond);
    return std::make_shared<HealthCheck>(respond);
}

std::optional<Page> page_at(std::string_view path, std::string_view query, const Gateway& gateway) {
    if (path == "/version")
        return Page{200, Content::json,
                    fmt::format(R"({{"etcdserver":"{0}","etcdcluster":"{0}"}})", etcd_version)};
    if (path == "/metrics")
        return Page{200, Content::text,
                    metrics_page(gateway) + (gateway.node.metrics ? gateway.node.metrics() : "")};
    return counted_health_page(path, query, health_state_of(gateway), gateway.shared.meter);
}

std::string_view etcd_name_of(const Alarm& alarm) {
    if (alarm.type == "SPLIT") return "SPLIT";
    return alarm.type == "CORRUPT" ? "CORRUPT" : "NOSPACE";
}

}  // namespace kvbus::etcd
