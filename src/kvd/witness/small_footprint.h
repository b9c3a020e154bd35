// Keeps the resident memory of a witness small, most of which is the code of shared libraries.
#pragma once

namespace kvbus::kvd {

// Turns huge pages off, and unmaps the read-only pages that loading the program has touched. Those that are
// still needed come back on demand.
void shrink_footprint();

}  // namespace kvbus::kvd
