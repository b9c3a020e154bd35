#include "launcher/log_output.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "net/descriptor.h"

namespace kvbus::launcher {

Result<void> redirect_log(const EtcdSettings& settings) {
    const std::string output = settings.text("log-outputs", "default");
    if (output.find(',') != output.npos)
        return settings.error("log-outputs", "takes one output: stderr, stdout or a file");
    if (output == "default" || output == "stderr" || output == "systemd/journal") return {};
    const Descriptor target(output == "stdout" ? dup(STDOUT_FILENO)
                                               : open(output.c_str(), O_WRONLY | O_CREAT | O_APPEND,
                                                      S_IRUSR | S_IWUSR | S_IRGRP));
    if (target && dup2(target.fd(), STDERR_FILENO) >= 0) return {};
    return settings.error("log-outputs", system_failure("write to " + output).message);
}

}  // namespace kvbus::launcher
