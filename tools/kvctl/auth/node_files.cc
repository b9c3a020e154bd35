#include "kvctl/auth/node_files.h"

#include <algorithm>
#include <limits>

#include "base/resolver.h"
#include "wire/limits.h"
#include "wire/members.h"

namespace kvbus::kvctl {
namespace {

Result<NodePlace> parse_node_place(const std::string& word) {
    const std::size_t equals = word.find('=');
    const std::string name = word.substr(0, equals);
    std::string place = equals == std::string::npos ? "" : word.substr(equals + 1);
    if (place.starts_with("tcp://")) place.erase(0, 6);
    if (std::ranges::count(place, ':') > 1 && !place.starts_with('[')) place = "[" + place + "]";
    auto url = wire::tcp_url_of("tcp://" + place);
    if (!url) url = wire::tcp_url_of("tcp://" + place + ":4370");
    if (!url || !wire::is_member_name(name) || !wire::is_reachable(*url) ||
        url->port == std::numeric_limits<std::uint16_t>::max())
        return Error{Code::invalid_argument,
                     "\"" + word + "\" is not a member's name and address, as in n1=10.0.0.1"};
    if (name == "cluster")
        return Error{Code::invalid_argument,
                     "\"cluster\" cannot name a member, since 'keys renew' takes that word"};
    NodePlace node{name, *url, *url};
    ++node.peer.port;
    return node;
}

}  // namespace

Result<std::vector<NodePlace>> parse_node_places(const std::vector<std::string>& words) {
    if (words.size() > wire::limits::members_max)
        return Error{Code::invalid_argument, "a cluster has 64 members at most; three or five are usual"};
    std::vector<NodePlace> nodes;
    for (const std::string& word : words) {
        const Result<NodePlace> node = parse_node_place(word);
        if (!node) return node.error();
        for (const NodePlace& other : nodes) {
            if (other.name == node->name)
                return Error{Code::invalid_argument, node->name + " is named twice"};
            if (other.client == node->client || other.client == node->peer || other.peer == node->client)
                return Error{Code::invalid_argument, other.name + " and " + node->name +
                                                         " would share a port; a member takes PORT and the " +
                                                         "next one, as in n2=10.0.0.1:4380"};
        }
        nodes.push_back(*node);
    }
    return nodes;
}

std::string setting_line(std::string_view name, const std::string& value) {
    return std::string(name) + " = \"" + value + "\"\n";
}

wire::TcpUrl listened_on(const wire::TcpUrl& url) {
    return is_address(url.host) ? url
                                : wire::TcpUrl{wire::is_loopback(url) ? "127.0.0.1" : "0.0.0.0", url.port};
}

std::string listening_lines(std::string_view port, const wire::TcpUrl& url) {
    const std::string listening = setting_line("listen-" + std::string(port), text_of(listened_on(url)));
    return is_address(url.host) ? listening
                                : listening + setting_line("advertise-" + std::string(port), text_of(url));
}

std::string node_configuration(const NodePlace& node, const std::string& membership) {
    return "# For /etc/kvbus, with kvd.key beside it. CONFIGURATION.md has all settings.\n" +
           setting_line("name", node.name) + setting_line("data-dir", "/var/lib/kvbus") +
           listening_lines("client", node.client) + listening_lines("peer", node.peer) + membership +
           "require-keys = true\n";
}

}  // namespace kvbus::kvctl
