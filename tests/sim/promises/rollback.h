// Audits that a witness knows which history it serves (rules 16 to 18 of raft/witness.h). One thread.
//
// Two runs of one quiet plan are equal up to a fork. The first goes on with its witness. In the second, all
// members start again from their disks at the fork, which may be empty, and then meet that witness. The
// checkers of a Cluster assume one history, so the witness runs outside of both, and only its greetings reach
// the members.
#pragma once

#include "sim/plan.h"

namespace kvbus::sim {

// Takes the layout, the timing and the seed from `plan`. Throws a Violation.
void audit_rollback(const Plan& plan);

}  // namespace kvbus::sim
