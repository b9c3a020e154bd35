#include "kvctl/auth/auth_support.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "client/key_files.h"
#include "kvctl/each_endpoint.h"
#include "kvctl/exit_status.h"

namespace kvbus::kvctl {
namespace {

void remove_files(const std::vector<NewFile>& files, std::size_t count) {
    std::error_code ignored;
    for (std::size_t i = 0; i < count; ++i)
        std::filesystem::remove(files[i].path, ignored);
}

std::string range_text(const Permission& permission) {
    std::string key = printable(permission.key);
    if (permission.range_end.empty()) return key;
    if (permission.range_end == std::string(1, '\0'))
        return permission.key == permission.range_end ? "[, <open ended>" : "[" + key + ", <open ended>";
    const bool is_prefix = permission.range_end == prefix_end(permission.key);
    return "[" + key + ", " + printable(permission.range_end) + ")" +
           (is_prefix ? " (prefix " + key + ")" : "");
}

}  // namespace

NewFile key_file_at(const std::string& path, const wire::KeyFile& file) {
    return {path, text_of(file)};
}

Result<void> write_files(const std::vector<NewFile>& files) {
    for (std::size_t i = 0; i < files.size(); ++i) {
        const NewFile& file = files[i];
        std::error_code ignored;  // Writing the file reports any error.
        std::filesystem::create_directories(std::filesystem::path(file.path).parent_path(), ignored);
        Result<void> written = client::write_new_file(file.path, file.text, file.is_secret ? 0600 : 0644);
        if (written) continue;
        remove_files(files, i);
        return written;
    }
    return {};
}

Finish change_auth(const Globals& globals, const AuthChange& change, const std::string& sentence,
                   const std::vector<NewFile>& files) {
    if (const Result<void> written = write_files(files); !written) return fail(written.error());
    const Result<Done> done = connect(globals).change_auth(change);
    if (done)
        return {exit_ok,
                (is_json(globals.print.format) ? with_header(done->header).text() : sentence) + "\n",
                {}};
    Finish failure = fail(done.error());
    if (category_of(done.error().code) != Category::outcome_unknown) {
        remove_files(files, files.size());
    } else if (!files.empty()) {
        failure.errors.push_back(files.front().path + " was kept, since the cluster may have taken its key");
    }
    return failure;
}

Result<void> check_uses_key_files(const Globals& globals) {
    if (!globals.etcd_port) return {};
    return Error{Code::unsupported,
                 "key files are managed at a native endpoint of kvd, tcp://HOST:PORT; kvbus-etcd has none, "
                 "and uses certificates and passwords"};
}

Result<wire::KeyFile> cluster_part_of_key_files(const Globals& globals, const AuthState& state) {
    if (const Result<void> possible = check_uses_key_files(globals); !possible) return possible.error();
    const Result<MemberList> members = members_with_endpoints(globals);
    if (!members) return members.error();
    if (state.cluster_keys.empty())
        return Error{Code::permission_denied, "only a user with the role root makes keys; ask one"};
    wire::KeyFile file{.name = {}, .server_key = state.cluster_keys.front()};
    if (state.cluster_keys.size() > 1) file.next_server_key = state.cluster_keys.back();
    for (const Member& member : members->members)
        if (!member.client_url.empty()) file.endpoints.push_back(member.client_url);
    return file;
}

Listing listing_of(const Header& header, std::vector<std::string> titles) {
    return {{}, TextTable(std::move(titles)), with_header(header)};
}

Finish print_listing(const Globals& globals, const Listing& listing) {
    switch (globals.print.format) {
        case Format::table:
            return {exit_ok, listing.table.text(globals.print.columns), {}};
        case Format::wide:
            return {exit_ok, listing.table.text(), {}};
        case Format::json:
        case Format::jsonl:
            return {exit_ok, listing.json.text() + "\n", {}};
        case Format::fields:
            if (globals.print.demanded)
                return fail(exit_arguments, "-w fields is not for this command; use -w json");
            break;
        case Format::simple:
            break;
    }
    return {exit_ok, listing.simple, {}};
}

std::string role_text(const Role& role) {
    std::string text = "Role " + printable(role.name) + "\n";
    for (const Access access : {Access::read, Access::write}) {
        text += access == Access::read ? "KV Read:\n" : "KV Write:\n";
        for (const Permission& permission : role.permissions) {
            if (permission.access == access || permission.access == Access::read_write)
                text += "\t" + range_text(permission) + "\n";
        }
    }
    return text;
}

}  // namespace kvbus::kvctl
