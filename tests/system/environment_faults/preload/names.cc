// A name service of our own: HOST.test is this machine, six.test by IPv6 only, two.test by both. While there
// is the file that KVBUS_TEST_NAMES_HANG names, nothing is answered, whatever is asked for. A file HOST.test
// in the directory KVBUS_TEST_HOSTS gives a name another address.
#include <cstdlib>
#include <fstream>
#include <string>
#include <string_view>

#include <dlfcn.h>
#include <netdb.h>
#include <poll.h>
#include <unistd.h>

extern "C" int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** found) {
    static const auto real = reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
    const std::string_view name = host == nullptr ? "" : host;
    if (!name.ends_with(".test")) return real(host, service, hints, found);
    if (hints != nullptr && (hints->ai_flags & AI_NUMERICHOST) != 0) return EAI_NONAME;

    const char* const hang = std::getenv("KVBUS_TEST_NAMES_HANG");
    while (hang != nullptr && access(hang, F_OK) == 0)
        poll(nullptr, 0, 10);
    const char* const hosts = std::getenv("KVBUS_TEST_HOSTS");
    if (std::string address; hosts != nullptr && std::ifstream(std::string(hosts) + "/" + host) >> address)
        return real(address.c_str(), service, hints, found);
    const bool wants_ipv4 = hints != nullptr && hints->ai_family == AF_INET;
    if (name == "six.test") return wants_ipv4 ? EAI_NONAME : real("::1", service, hints, found);
    const int result = real("127.0.0.1", service, hints, found);
    if (name != "two.test" || wants_ipv4 || result != 0) return result;
    addrinfo* ipv6 = nullptr;
    if (real("::1", service, hints, &ipv6) != 0) return result;
    ipv6->ai_next = *found;
    *found = ipv6;
    return 0;
}
