// The figures of a node's status that follow etcdctl's own in `-w fields` and `-w json`. They come from the
// definition of the status on the wire, so a new one needs no line here. Pure.
#pragma once

#include <string>
#include <vector>

#include "wire/node_status.h"

namespace kvbus::kvctl {

struct StatusFigure {
    std::string fields_name;  // "WakeUps" for wake_ups
    std::string json_name;    // "wakeUps"
    std::string value;
    bool is_text = false;  // the printer quotes it
};

[[nodiscard]] std::vector<StatusFigure> status_figures(const wire::NodeStatus& node);

}  // namespace kvbus::kvctl
