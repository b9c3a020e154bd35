#include <iostream>
#include <set>

#include "kvctl/add_command.h"
#include "kvctl/call_for_each.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/input.h"
#include "kvctl/key_lines.h"
#include "kvctl/lease_lookup.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/progress.h"
#include "kvctl/text/json_records.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

struct ImportFlags {
    std::string file = "-";
    std::uint64_t limit = 1000;
    bool no_ttl = false;
};

void add_flags(CLI::App& app, ImportFlags& flags) {
    add_optional(app, "FILE", flags.file, "The lines; - or nothing: stdin");
    add_parsed(app, "--limit", flags.limit, parse_decimal,
               {"N", not_a_number, "Put at most N keys at a time, 1 to 8192; if not given: 1000"});
    add_switch(app, "--no-ttl", flags.no_ttl, "Drop TTLs and leases, so that no key expires");
}

// What travels together; the client takes 64 MiB at once.
constexpr std::size_t chunk_bytes_max = std::size_t{8} << 20;

struct Chunk {
    std::vector<ImportedKey> keys;
    bool last = false;
};

Result<Chunk> read_chunk(JsonRecords& lines, std::uint64_t keys_max) {
    Chunk chunk;
    for (std::size_t bytes = 0; chunk.keys.size() < keys_max && bytes < chunk_bytes_max;) {
        const auto line = lines.next();
        if (!line.ok()) return line.error();
        chunk.last = !*line;
        if (chunk.last) break;
        auto key = parse_key_line(**line);
        if (!key.ok()) return Error{key.error().code, lines.place() + key.error().message};
        bytes += key->key.size() + key->value.size();
        chunk.keys.push_back(std::move(*key));
    }
    return chunk;
}

// The output of get --keys-only looks like that of empty values, and would wipe the real ones.
Result<void> refuse_keys_only(Client& client, const std::vector<ImportedKey>& keys) {
    if (keys.size() < 2 || !std::ranges::all_of(keys, &ImportedKey::lacks_value)) return {};
    for (const ImportedKey& key : keys) {
        const auto found = client.get(key.key);
        if (!found.ok()) return found.error();
        if (found->kvs.empty() || found->kvs.front().value.empty()) continue;
        return Error{Code::invalid_argument,
                     "no record has a value, as after get --keys-only, and " + go_quoted(key.key) +
                         R"( would lose its own; to empty the keys, give the records "value":"")"};
    }
    return {};
}

class Importer {
  public:
    Importer(Client& client, bool no_ttl) : client_(client), no_ttl_(no_ttl) {}

    [[nodiscard]] Result<void> put_all(const std::vector<ImportedKey>& keys) {
        if (!std::exchange(has_begun_, true)) {
            if (auto checked = refuse_keys_only(client_, keys); !checked.ok()) return checked;
        }
        if (auto ready = no_ttl_ ? Result<void>{} : prepare_leases(keys); !ready.ok()) return ready;
        const auto start = [&](const ImportedKey& key, Client::OnPut done) {
            if (key.may_be_text && !std::exchange(warned_of_base64_, true)) warn_of_base64(key);
            for (const std::string& field : key.unknown_fields)
                if (unknown_fields_.size() < 10 && unknown_fields_.insert(field).second)
                    write_warning("the field " + go_quoted(field) + " is not imported");
            client_.put_async(key.key, key.value, options_for(key), std::move(done));
        };
        for (const auto& result : call_for_each<PutResult>(keys, start)) {
            if (result.ok()) continue;
            if (result.error().code != Code::lease_not_found) return result.error();
            ++expired_;
        }
        return {};
    }

    void warn_of_losses() const {
        if (expired_ > 0)
            write_warning("keys whose lease ended during the import, and that are gone with it: " +
                          std::to_string(expired_));
        if (without_lease_ > 0)
            write_warning("keys that lost their lease, and stay for good: " + std::to_string(without_lease_) +
                          "; the input lacks its time, so grant it first: kvctl lease grant TTL --id ID");
    }

  private:
    static void warn_of_base64(const ImportedKey& key) {
        constexpr std::size_t shown_max = 32;
        write_warning(R"("key" and "value" are read as base64, which gives )" +
                      go_quoted(key.key.substr(0, shown_max)) + " = " +
                      go_quoted(key.value.substr(0, shown_max)) +
                      R"(; text goes under "key_text" and "value_text")");
    }

    // Grants the leases whose time is known, and looks for the others.
    Result<void> prepare_leases(const std::vector<ImportedKey>& keys) {
        std::vector<const ImportedKey*> to_grant;
        std::vector<LeaseId> to_find;
        for (const ImportedKey& key : keys) {
            if (key.lease_ttl.count() > 0 && leases_.insert(key.lease).second) to_grant.push_back(&key);
            if (!leases_.contains(key.lease)) to_find.push_back(key.lease);
        }
        const auto start = [&](const ImportedKey* key, Client::OnLease done) {
            client_.grant_lease_async(key->lease_ttl, key->lease, std::move(done));
        };
        for (const auto& result : call_for_each<LeaseResult>(to_grant, start))
            if (!result.ok() && result.error().code != Code::lease_exists) return result.error();
        const auto found = granted_times(client_, std::move(to_find));
        if (!found.ok()) return found.error();
        for (const auto& [lease, ttl] : *found)
            leases_.insert(lease);
        return {};
    }

    PutOptions options_for(const ImportedKey& key) {
        if (no_ttl_) return {};
        if (leases_.contains(key.lease)) return {.lease = key.lease};
        if (key.lease) ++without_lease_;
        return {.ttl = key.ttl};
    }

    Client& client_;
    bool no_ttl_;
    std::set<LeaseId> leases_;                       // that were granted or found
    std::uint64_t without_lease_ = 0, expired_ = 0;  // keys
    std::set<std::string> unknown_fields_;
    bool has_begun_ = false;
    bool warned_of_base64_ = false;
};

std::string progress_text(std::uint64_t imported, bool may_be_more) {
    if (imported == 0 && !may_be_more) return "; nothing was imported";
    if (imported == 0) return "; it is safe to repeat the import";
    return std::string("; keys imported so far: ") + (may_be_more ? "at least " : "") +
           std::to_string(imported) + ". It is safe to repeat the import";
}

Finish import_lines(const Globals& globals, std::istream& in, const ImportFlags& flags) {
    Importer importer(connect(globals), flags.no_ttl);
    JsonRecords lines(in);
    Progress progress("keys imported", 0);
    for (std::uint64_t imported = 0;; progress.at(imported)) {
        const auto chunk = read_chunk(lines, flags.limit);
        if (!chunk.ok())
            return fail({chunk.error().code, chunk.error().message + progress_text(imported, false)});
        if (const auto done = importer.put_all(chunk->keys); !done.ok())
            return fail({done.error().code,
                         "up to " + lines.place() + done.error().message + progress_text(imported, true)});
        imported += chunk->keys.size();
        if (!chunk->last) continue;
        importer.warn_of_losses();
        // In a script, this may be the export of an empty range.
        if (imported == 0 && terminal_columns() > 0)
            write_warning("the input has no keys, so nothing was imported");
        return {exit_ok, make_printer(globals.print)->imported(imported), {}};
    }
}

Finish import_keys(const Globals& globals, const ImportFlags& flags) {
    if (flags.limit == 0 || flags.limit > ClientOptions{}.in_flight_max)
        return fail(exit_arguments, "--limit: it takes 1 to 8192");
    if (flags.file == "-") return import_lines(globals, std::cin, flags);
    auto file = open_input(flags.file);
    if (!file.ok()) return fail(exit_arguments, "FILE: " + file.error().message);
    return import_lines(globals, *file, flags);
}

}  // namespace

void add_import_command(CLI::App& app, Command& chosen) {
    add_command(
        app, chosen,
        {"import", "Imports keys from JSON, and shows the count",
         "kvctl reads JSON objects in any layout, arrays of them, and what get -w json of kvctl or etcdctl\n"
         "prints. \"key\" and \"value\" are base64, \"key_text\" and \"value_text\" always text. It also\n"
         "reads the output of consul kv export.\n\n"
         "Keys get new revisions, and the time to live that they had left. Their leases are granted again,\n"
         "with the same ids. Existing keys are overwritten, and other keys are kept.\n\n"
         "Examples: kvctl import all.jsonl\n"
         "          etcdctl get \"\" --prefix -w json | kvctl import\n"
         "          kvctl export \"\" | kvctl --endpoints tcp://10.0.0.9:4370 import"},
        add_flags, import_keys);
}

}  // namespace kvbus::kvctl
