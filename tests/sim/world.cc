#include "sim/world.h"

#include <chrono>
#include <iterator>
#include <vector>

#include "sim/liveness.h"
#include "sim/perform.h"
#include "sim/promises/promises.h"
#include "sim/promises/rollback.h"

namespace kvbus::sim {

void World::start() {
    cluster_.start();
    faults_.schedule();
    users_.start();
    if (cluster_.plan().clients == 0) return;
    for (std::uint64_t number = 1; number <= cluster_.plan().claimants; ++number)
        claimants_.emplace_back(number, cluster_).start();
}

void World::perform_acts() {
    const std::vector<Act>& acts = cluster_.plan().acts;
    Onlooker* onlooker = cluster_.agenda().onlooker();
    for (auto act = acts.begin(); act != acts.end(); ++act) {
        perform(cluster_, *act);
        const bool ends_instant = std::next(act) == acts.end() || std::next(act)->at > act->at;
        if (onlooker != nullptr && ends_instant) onlooker->stepped();
    }
}

void World::run() {
    start();
    perform_acts();
    cluster_.run_until(Instant{} + std::chrono::microseconds{cluster_.plan().duration_us});
    prove_liveness(cluster_);
    prove_expiry(cluster_);
    prove_watches(cluster_);
    prove_agreement(cluster_);
    if (changes_members(cluster_.plan())) {
        prove_quorum_after_changes(cluster_);
        prove_agreement(cluster_);
    }
    audit_second_copy_and_loss(cluster_);
    audit_clean_stops(cluster_);
    audit_catch_up_in_flood(cluster_);
    cluster_.ledger().check(cluster_.checker().committed());
    cluster_.ledger().check_linearizability();
    audit_rollback(cluster_.plan());
}

Figures World::figures() const {
    return {.events = cluster_.agenda().events(),
            .simulated = cluster_.agenda().now() - Instant{},
            .crashes = cluster_.crashes(),
            .elections = cluster_.checker().elections(),
            .snapshots_taken = cluster_.checker().snapshots_taken(),
            .snapshots_installed = cluster_.checker().snapshots_installed(),
            .acknowledged = cluster_.ledger().acknowledged(),
            .checked = cluster_.ledger().operations(),
            .trace = cluster_.trace()};
}

}  // namespace kvbus::sim
