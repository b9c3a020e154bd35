#include "launcher/settings/yaml_file.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include <yaml.h>

#include "base/check.h"
#include "base/nearest_name.h"
#include "config/config_text.h"
#include "config/variables.h"
#include "launcher/settings/values.h"

namespace kvbus::launcher {
namespace {

// The file names some flags differently.
struct SectionKey {
    std::string_view section, key, flag;
};
constexpr std::string_view client_section = "client-transport-security",
                           peer_section = "peer-transport-security";
constexpr SectionKey section_keys[] = {
    {client_section, "cert-file", "cert-file"},
    {client_section, "key-file", "key-file"},
    {client_section, "client-cert-file", "client-cert-file"},
    {client_section, "client-key-file", "client-key-file"},
    {client_section, "client-cert-auth", "client-cert-auth"},
    {client_section, "ca-file", "ca-file"},
    {client_section, "trusted-ca-file", "trusted-ca-file"},
    {client_section, "auto-tls", "auto-tls"},
    {client_section, "allowed-hostname", "client-cert-allowed-hostname"},
    {peer_section, "cert-file", "peer-cert-file"},
    {peer_section, "key-file", "peer-key-file"},
    {peer_section, "client-cert-file", "peer-client-cert-file"},
    {peer_section, "client-key-file", "peer-client-key-file"},
    {peer_section, "client-cert-auth", "peer-client-cert-auth"},
    {peer_section, "peer-client-cert-auth", "peer-client-cert-auth"},
    {peer_section, "ca-file", "peer-ca-file"},
    {peer_section, "trusted-ca-file", "peer-trusted-ca-file"},
    {peer_section, "auto-tls", "peer-auto-tls"},
    {peer_section, "allowed-cn", "peer-cert-allowed-cn"},
    {peer_section, "allowed-hostname", "peer-cert-allowed-hostname"},
    {peer_section, "skip-client-san-verification", "peer-skip-client-san-verification"},
    {"", "experimental-snapshot-catch-up-entries", "snapshot-catchup-entries"},
};

class Document {
  public:
    explicit Document(yaml_parser_t& parser) : is_loaded_(yaml_parser_load(&parser, &document_) == 1) {}
    ~Document() {
        if (is_loaded_) yaml_document_delete(&document_);
    }
    Document(const Document&) = delete;
    Document& operator=(const Document&) = delete;

    [[nodiscard]] bool is_loaded() const { return is_loaded_; }
    [[nodiscard]] const yaml_node_t* root() { return yaml_document_get_root_node(&document_); }
    [[nodiscard]] const yaml_node_t& node(int index) { return *yaml_document_get_node(&document_, index); }

  private:
    yaml_document_t document_{};
    bool is_loaded_;
};

std::string_view scalar_of(const yaml_node_t& node) {
    if (node.type != YAML_SCALAR_NODE) return {};
    return {reinterpret_cast<const char*>(node.data.scalar.value), node.data.scalar.length};
}

bool is_null(const yaml_node_t& node) {
    const std::string_view text = scalar_of(node);
    return node.type == YAML_SCALAR_NODE && node.data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
           (text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL");
}

class YamlReader {
  public:
    YamlReader(std::string text, std::string path) : text_(std::move(text)), path_(std::move(path)) {
        KV_CHECK(yaml_parser_initialize(&parser_) == 1);
        yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text_.data()),
                                     text_.size());
    }
    ~YamlReader() { yaml_parser_delete(&parser_); }
    YamlReader(const YamlReader&) = delete;
    YamlReader& operator=(const YamlReader&) = delete;

    Result<EtcdSettings> read() {
        bool has_settings = false;
        for (;;) {
            Document document(parser_);
            if (!document.is_loaded()) return syntax_error();
            const yaml_node_t* root = document.root();
            if (root == nullptr) break;
            if (is_null(*root)) continue;
            if (std::exchange(has_settings, true))
                return error_at(*root, "a second document begins here; remove the line --- above");
            if (const Result<void> taken = read_section(document, *root, ""); !taken) return taken.error();
        }
        // An empty file is more likely a failed template than a wish for an open, empty cluster.
        if (!has_settings)
            return Error{Code::invalid_argument,
                         path_ + ":1: the file has no settings; check that it was written completely"};
        return std::move(settings_);
    }

  private:
    [[nodiscard]] std::string place_of(const yaml_node_t& node) const {
        return path_ + ":" + std::to_string(node.start_mark.line + 1);
    }
    [[nodiscard]] Error error_at(const yaml_node_t& node, const std::string& message) const {
        return {Code::invalid_argument, place_of(node) + ": " + message};
    }

    [[nodiscard]] Error syntax_error() const {
        const std::string_view problem = parser_.problem == nullptr ? "out of memory" : parser_.problem;
        const bool is_encoding = parser_.error == YAML_READER_ERROR;
        // Such mistakes show only later, so the line where the construct began is the one to look at.
        const bool is_unfinished =
            problem.starts_with("could not find") || problem.starts_with("found unexpected end");
        const std::size_t line = is_encoding
                                     ? static_cast<std::size_t>(std::ranges::count(
                                           std::string_view(text_).substr(0, parser_.problem_offset), '\n'))
                                     : (is_unfinished ? parser_.context_mark : parser_.problem_mark).line;
        return {Code::invalid_argument,
                path_ + ":" + std::to_string(line + 1) + ": " + std::string(problem) +
                    (is_encoding ? "; save the file as UTF-8"
                                 : "; write 'key: value', indent with spaces, and close each quote")};
    }

    Result<void> read_section(Document& document, const yaml_node_t& mapping, std::string_view section) {
        if (is_null(mapping)) return {};
        if (mapping.type != YAML_MAPPING_NODE)
            return error_at(mapping, "expected lines of the form 'key: value'");
        std::map<std::string_view, std::size_t> lines;
        for (const yaml_node_pair_t& pair :
             std::span(mapping.data.mapping.pairs.start, mapping.data.mapping.pairs.top)) {
            const yaml_node_t &key = document.node(pair.key), &value = document.node(pair.value);
            const std::string_view name = trimmed(scalar_of(key));
            if (const auto [first, is_new] = lines.emplace(name, key.start_mark.line + 1); !is_new)
                return error_at(key, std::string(name) + " is also in line " + std::to_string(first->second) +
                                         "; remove one");
            const bool is_section = section.empty() && (name == client_section || name == peer_section);
            Result<void> taken =
                is_section ? read_section(document, value, name) : read_key(document, section, key, value);
            if (!taken) return taken;
        }
        return {};
    }

    Result<void> read_key(Document& document, std::string_view section, const yaml_node_t& key,
                          const yaml_node_t& value) {
        if (is_null(value)) return {};
        const std::string name(trimmed(scalar_of(key)));
        const auto* renamed = std::ranges::find_if(section_keys, [&](const SectionKey& each) {
            return each.section == section && each.key == name;
        });
        if (renamed != std::end(section_keys)) return set(document, *find_flag(renamed->flag), key, value);
        if (!section.empty())
            return error_at(key, std::string(section) + " has no key '" + name +
                                     "'; correct its name or its indentation");
        const auto flag = find_flag(name);
        if (!flag) return note_unknown(key, value);
        // etcd ignores it here, and so runs without the protection that the line seems to give.
        const auto* proper = std::ranges::find(section_keys, name, &SectionKey::flag);
        if (proper != std::end(section_keys) && !proper->section.empty())
            return error_at(key, name + " belongs in the section " + std::string(proper->section) + ", as '" +
                                     std::string(proper->key) + "'; indent it there, or remove it");
        return set(document, *flag, key, value);
    }

    // Files outlive etcd's releases, which ignore the keys that they have dropped.
    Result<void> note_unknown(const yaml_node_t& key, const yaml_node_t& value) {
        const std::string name(scalar_of(key));
        std::vector<std::string_view> names = flag_names();
        names.insert(names.end(), {client_section, peer_section});
        const std::string hint = suggestion(name, names);
        const bool is_harmless =
            name == "socket-options" || (hint.empty() && value.type != YAML_MAPPING_NODE);
        if (!is_harmless)
            return error_at(key, "unknown key '" + name + "'" + (hint.empty() ? "; remove it" : hint));
        settings_.warnings.push_back(place_of(key) + ": '" + name + "' is ignored");
        return {};
    }

    Result<void> set(Document& document, const Flag& flag, const yaml_node_t& key, const yaml_node_t& value) {
        const std::string name(scalar_of(key));
        std::string text(scalar_of(value));
        if (value.type == YAML_MAPPING_NODE)
            return error_at(key, name + " takes a value, not a section; check the indentation below");
        if (value.type == YAML_SEQUENCE_NODE) {
            for (const int item : std::span(value.data.sequence.items.start, value.data.sequence.items.top)) {
                if (document.node(item).type != YAML_SCALAR_NODE)
                    return error_at(key, name + " takes a list of plain values");
                text.append(text.empty() ? "" : ",").append(scalar_of(document.node(item)));
            }
        }
        if (flag.type == Type::duration && !text.empty() && text.find_first_not_of("0123456789") == text.npos)
            text += "ns";
        return settings_.set(flag, text, place_of(key) + ": " + name);
    }

    std::string text_;
    std::string path_;
    yaml_parser_t parser_{};
    EtcdSettings settings_;
};

}  // namespace

Result<EtcdSettings> parse_yaml_settings(std::string_view bytes, const std::string& path) {
    Result<std::string> text = config_text(bytes);
    if (!text) return Error{Code::invalid_argument, path + ": " + text.error().message};
    return YamlReader(std::move(*text), path).read();
}

}  // namespace kvbus::launcher
