// Checks the tables of PROTOCOL.md against wire/schema. A failure prints the expected row.
#include <algorithm>
#include <fstream>

#include <gtest/gtest.h>

#include "wire/schema/image.h"

namespace kvbus::wire {

// Spells each field as the page does: "delta: int (1)".
struct Describer : Visitor {
    std::vector<std::string> described;
    bool is_optional = false;

    void optional() { is_optional = true; }
    bool rare(bool /*is_needed*/) {
        is_rare = true;
        return true;
    }
    void operator()(std::string name, const auto& value, const auto&... /*rule*/) {
        const auto [type, fallback] = form_of(value);
        if (type != "uint") name += ": " + type;
        if (is_optional) name += " (" + fallback + ")";
        described.push_back((std::exchange(is_rare, false) ? "‖ " : "") + name);
    }

  private:
    template <class T>
    static std::pair<std::string, std::string> form_of(const T& value) {
        if constexpr (Of<T, bool>) {
            return {"bool", value ? "true" : "false"};
        } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
            return {std::is_signed_v<T> ? "int" : "uint", std::to_string(static_cast<std::int64_t>(value))};
        } else if constexpr (Of<T, std::string, std::string_view, Blob>) {
            return {"bytes", "empty"};
        } else if constexpr (Of<T, Text<std::string>>) {
            return {"text", "empty"};
        } else if constexpr (HasFields<T>) {
            return {"array", "none"};
        } else if constexpr (requires { value.items; }) {
            return {"list", "empty"};
        } else if constexpr (requires { value.bits(); }) {
            return form_of(value.bits());
        } else if constexpr (requires { value.count(); }) {
            return form_of(value.count());
        } else {
            return form_of(value.value);
        }
    }

    bool is_rare = false;
};

namespace {

using TableRows = std::vector<std::string>;

TableRows described_by(const auto& visit) {
    Describer describer;
    visit(describer);
    return describer.described;
}

std::string cell_by(const auto& visit) {
    std::string cell;
    for (const std::string& field : described_by(visit))
        cell += (cell.empty() ? "" : field.starts_with("‖") ? " " : " · ") + field;
    return cell.empty() ? "none" : cell;
}

template <class T>
std::string cell_of() {
    T value{};
    return cell_by([&](auto& io) { fields(io, value); });
}

// Adds "NUMBER NAME | CELLS" for each alternative.
template <class... Types>
void add_kinds(TableRows& rows, const std::variant<Types...>& /*types*/, const auto& cells) {
    const auto add = [&]<class T>(T* type) {
        if constexpr (kind_of<T>.number != 0)
            rows.push_back(std::to_string(kind_of<T>.number) + " " + std::string(kind_of<T>.name) + " | " +
                           cells(type));
    };
    (add(static_cast<Types*>(nullptr)), ...);
    std::ranges::sort(rows, {}, [](const std::string& row) { return std::stoi(row); });
}
constexpr auto own_cell = []<class T>(T*) { return cell_of<T>(); };

// The table with this first heading has exactly these rows. Further cells are prose.
void expect_table(const std::string& heading, const TableRows& expected) {
    std::ifstream page(KVBUS_SOURCE_DIR "/src/wire/PROTOCOL.md");
    std::string line;
    while (std::getline(page, line) && !line.starts_with("| " + heading + " |")) {
    }
    std::getline(page, line);
    for (const std::string& row : expected) {
        std::getline(page, line);
        EXPECT_TRUE(line.starts_with("| " + row + " |"))
            << heading << " needs: | " << row << " |\nand has: " << line;
    }
    std::getline(page, line);
    EXPECT_EQ(line, "") << heading << " has a row too many";
}

TEST(ProtocolTables, Heads) {
    RequestHead request;
    ReplyHead reply;
    Code code{};
    expect_table("head of a request", described_by([&](auto& io) { head_fields(io, request, [] {}); }));
    expect_table("head of a reply", described_by([&](auto& io) { head_fields(io, reply, code); }));
}

TEST(ProtocolTables, RequestsWithTheirReplies) {
    TableRows rows;
    add_kinds(rows, machine::Change{}, []<class T>(T*) {
        machine::Outcome outcome;
        return "*session* · " + cell_of<T>() + " | " +
               cell_by([&](auto& io) { outcome_fields<AnswerTo<T>>(io, outcome); });
    });
    add_kinds(rows, RequestBody{}, []<class T>(T*) {
        if constexpr (std::is_void_v<AnswerTo<T>>) {
            return cell_of<T>() + " | no reply";
        } else {
            AnswerTo<T> body;
            return cell_of<T>() + " | " + cell_by([&](auto& io) { body_fields(io, body); });
        }
    });
    expect_table("type of request", rows);
}

TEST(ProtocolTables, PartsOfRequestsAndReplies) {
    WriteSession session;
    Error error;
    expect_table(
        "part",
        {"*session* | " + cell_by([&](auto& io) { session_fields(io, session); }),
         "*error* | " + cell_by([&](auto& io) { error_fields(io, error.message, error.first_revision); }),
         "comparison | " + cell_of<machine::Compare>(), "paging | " + cell_of<RangePaging>(),
         "record | " + cell_of<KeyValue>(), "event | " + cell_of<WatchEvent>(),
         "member | " + cell_of<Member>(), "alarm | " + cell_of<Alarm>(),
         "latencies | " + cell_of<Latencies>(), "requests of a type | " + cell_of<RequestLatencies>(),
         "peer | " + cell_of<PeerStatus>(), "connection | " + cell_of<ClientConnection>(),
         "setting | " + cell_of<NodeSetting>(), "usage of a prefix | " + cell_of<PrefixUsage>()});
    TableRows answers;
    add_kinds(answers, machine::Answer{}.body, own_cell);
    expect_table("answer", answers);
}

TEST(ProtocolTables, UsersAndKeys) {
    expect_table(
        "part of auth",
        {"permission | " + cell_of<Permission>(), "password | " + cell_of<PasswordHash>(),
         "named key | " + cell_of<NamedKey>(), "state | " + cell_of<AuthState>(), "user | " + cell_of<User>(),
         "role | " + cell_of<Role>(), "node | " + cell_of<NodeKeys>(), "key | " + cell_of<PublicKey>()});
}

TEST(ProtocolTables, Status) {
    NodeStatus status;
    expect_table("figure", described_by([&](auto& io) { fields(io, status); }));
}

TEST(ProtocolTables, FramesBetweenNodes) {
    TableRows rows;
    add_kinds(rows, PeerBody{}, own_cell);
    add_kinds(rows, raft::Message{}.body, []<class T>(T*) {
        raft::Message message{{}, T{}};
        return cell_by([&](auto& io) { fields(io, message); });
    });
    expect_table("kind", rows);
    expect_table("item",
                 {"entry | " + cell_of<raft::Entry>(), "forwarded command | " + cell_of<ForwardedCommand>(),
                  "outcome | " + cell_of<ForwardedOutcome>(),
                  "record of a witness | " + cell_of<raft::WitnessRecord>()});
}

TEST(ProtocolTables, StoredRecords) {
    LogRecord log;
    BackupHead backup;
    std::string manifest;
    expect_table("array of an entry", {"head of a batch | " + cell_of<BatchHead>(),
                                       "member in the directory | " + cell_of<MemberRecord>()});
    expect_table("stored record",
                 {"log entry | " + cell_by([&](auto& io) { log_record_fields(io, log.entry, log.chain); }),
                  "hard state | " + cell_of<raft::HardState>(), "start of the log | " + cell_of<LogStart>(),
                  "runs of the log | " + cell_of<std::vector<LogRun>>(), "identity | " + cell_of<Identity>(),
                  "directory | " + cell_of<std::vector<MemberRecord>>(),
                  "manifest | " + cell_by([&](auto& io) {
                      manifest_fields(io, backup.manifest, manifest_version_with_level);
                  }),
                  "head of a backup | " + cell_by([&](auto& io) { backup_fields(io, backup, manifest); }),
                  "archived entry | " +
                      cell_by([&](auto& io) { archived_fields(io, log.entry, backup.taken, log.chain); })});
    TableRows parts;
    add_kinds(parts, ImagePart{}, own_cell);
    expect_table("part of an image", parts);
}

}  // namespace
}  // namespace kvbus::wire
