#include "launcher/log_output.h"

#include <set>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>

#include "base/log.h"
#include "config/setting_values.h"
#include "net/descriptor.h"

namespace kvbus::launcher {

Result<void> redirect_log(const EtcdSettings& settings) {
    const std::string list = settings.text("log-outputs", "default");
    std::set<std::string> outputs;
    for (const std::string_view item : list_items(list))
        outputs.emplace(item.empty() || item == "default" || item == "systemd/journal" ? "stderr" : item);
    bool is_stderr_taken = outputs.erase("stderr") > 0;
    for (const std::string& output : outputs) {
        Descriptor target(output == "stdout" ? dup(STDOUT_FILENO)
                                             : open(output.c_str(), O_WRONLY | O_CREAT | O_APPEND,
                                                    S_IRUSR | S_IWUSR | S_IRGRP));
        if (!target || (!is_stderr_taken && dup2(target.fd(), STDERR_FILENO) < 0))
            return settings.error("log-outputs", system_failure("write to " + output).message);
        if (std::exchange(is_stderr_taken, true)) copy_log_to(target.release());
    }
    return {};
}

}  // namespace kvbus::launcher
