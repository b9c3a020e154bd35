#include "kvctl/offsite/layout.h"

#include <algorithm>
#include <array>

#include "base/text.h"

namespace kvbus::kvctl::offsite {
namespace {

constexpr std::size_t index_digits = 20, part_digits = 6;
constexpr std::uint64_t time_max = std::uint64_t{1} << 47;  // The year 6429.

std::string padded(const std::string& digits, std::size_t width) {
    return std::string(width - std::min(width, digits.size()), '0') + digits;
}

std::string index_text(Index index) {
    return padded(std::to_string(index.value), index_digits);
}

// The fields of a name. A wrong one reads as 0: the caller writes the name again, and compares it.
class Fields {
  public:
    explicit Fields(std::string_view name) : rest_(name) {}

    std::string_view word() {
        const std::string_view word = rest_.substr(0, rest_.find_first_of("-./"));
        rest_.remove_prefix(std::min(word.size() + 1, rest_.size()));
        return word;
    }
    std::uint64_t number() { return parse_whole<std::uint64_t>(word()).value_or(0); }
    std::uint64_t id() { return parse_whole<std::uint64_t>(word(), 16).value_or(0); }
    Moment time() { return Moment(std::min(number(), time_max)); }

  private:
    std::string_view rest_;
};

}  // namespace

bool Segment::continues(wire::LogPlace place) const {
    if (place.index == after.index) return place.epoch == after.epoch;
    return after.index < place.index && place.index < last.index && place.epoch == last.epoch;
}

std::string folder_of(ClusterId cluster, std::uint64_t founding) {
    return padded_hex(cluster.value) + '-' + padded_hex(founding) + '/';
}

bool is_cluster_folder(std::string_view name) {
    Fields fields(name);
    const ClusterId cluster{fields.id()};
    return folder_of(cluster, fields.id()) == name;
}

std::string name_of(const Base& base, std::uint64_t part, bool is_last) {
    const std::array<std::string, 8> fields{index_text(base.place.index),
                                            padded_hex(base.place.epoch),
                                            std::to_string(base.time.count()),
                                            std::to_string(base.revision.value),
                                            padded_hex(base.uploader),
                                            base.starts_chain ? "start" : "next",
                                            padded(std::to_string(part), part_digits),
                                            is_last ? "last" : "more"};
    return joined_by(fields, "-") + (base.is_encrypted ? ".kvb.age" : ".kvb");
}

std::string name_of(const Segment& segment) {
    const std::array fields{
        index_text(segment.last.index),       std::to_string(segment.after.index.value + 1),
        padded_hex(segment.last.epoch),       padded_hex(segment.after.epoch),
        std::to_string(segment.time.count()), padded_hex(segment.uploader)};
    return joined_by(fields, "-") + (segment.is_encrypted ? ".kva.age" : ".kva");
}

std::string name_bound(Index index) {
    return index_text(index) + '.';  // The dot sorts after the hyphen.
}

std::optional<Segment> parse_segment(std::string_view name) {
    Fields fields(name);
    Segment segment;
    segment.last.index = Index{fields.number()};
    segment.after.index = Index{fields.number() - 1};
    segment.last.epoch = fields.id();
    segment.after.epoch = fields.id();
    segment.time = fields.time();
    segment.uploader = fields.id();
    segment.is_encrypted = name.ends_with(".age");
    if (segment.after.index >= segment.last.index || name_of(segment) != name) return std::nullopt;
    return segment;
}

bool add_base_part(std::vector<Base>& bases, std::string_view name, std::uint64_t bytes) {
    Fields fields(name);
    const Base base{.place = {Index{fields.number()}, fields.id()},
                    .time = fields.time(),
                    .revision = Revision{fields.number()},
                    .uploader = fields.id(),
                    .starts_chain = fields.word() == "start",
                    .is_encrypted = name.ends_with(".age")};
    const std::uint64_t part = fields.number();
    const bool is_last = fields.word() == "last";
    if (name_of(base, part, is_last) != name) return false;
    if (bases.empty() || name_of(bases.back(), part, is_last) != name) bases.push_back(base);
    Base& listed = bases.back();
    listed.bytes += bytes;
    if (part == listed.parts + 1 && !listed.is_complete) {
        listed.parts = part;
        listed.is_complete = is_last;
    }
    return true;
}

const Segment* next_segment(std::span<const Segment> segments, wire::LogPlace place) {
    const auto later = std::ranges::partition_point(
        segments, [&](const Segment& segment) { return segment.last.index <= place.index; });
    const auto next =
        std::find_if(later, segments.end(), [&](const Segment& segment) { return segment.continues(place); });
    return next != segments.end() ? &*next : nullptr;
}

const Base* newest_base(std::span<const Base> bases, Moment time) {
    const Base* newest = nullptr;
    for (const Base& base : bases)
        if (base.is_complete && base.time <= time && (newest == nullptr || base.time >= newest->time))
            newest = &base;
    return newest;
}

}  // namespace kvbus::kvctl::offsite
