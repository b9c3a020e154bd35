// The two meta pages come first, then an empty free list, then each bucket's tree from its leaves up.
#include "bolt/writer.h"

#include <utility>

#include "bolt/format.h"

namespace kvbus::bolt {
namespace {

constexpr std::uint64_t free_list_id = 2;

void append_number(std::string& out, std::uint64_t number, std::size_t bytes) {
    for (; bytes > 0; --bytes, number >>= 8)
        out += static_cast<char>(number & 0xff);
}

std::uint64_t pages_for(std::size_t bytes) {
    return (bytes + usual_page_bytes - 1) / usual_page_bytes;
}

void append_page(std::string& out, std::uint64_t id, std::uint64_t kind, std::size_t count,
                 std::string_view body) {
    const std::size_t start = out.size(), pages = pages_for(page_head_bytes + body.size());
    append_number(out, id, 8);
    append_number(out, kind, 2);
    append_number(out, count, 2);
    append_number(out, pages - 1, 4);
    out.append(body).resize(start + pages * usual_page_bytes);
}

std::string bucket_value(std::uint64_t root) {
    std::string value;
    append_number(value, root, bucket_head_bytes);
    return value;
}

}  // namespace

Writer::Writer(std::vector<Bucket> buckets) : buckets_(std::move(buckets)), pages_(free_list_id + 1) {
    std::vector<Item> roots;
    roots.reserve(buckets_.size());
    for (std::size_t bucket = 0; bucket < buckets_.size(); ++bucket)
        roots.push_back({buckets_[bucket].name, bucket_value(lay_out(bucket))});
    buckets_.push_back({"", roots.size(), [roots](std::size_t number) { return roots[number]; }});
    (void)lay_out(buckets_.size() - 1);
}

std::uint64_t Writer::lay_out(std::size_t bucket) {
    std::size_t level = nodes_.size();
    lay_out_level(true, bucket, 0, buckets_[bucket].count);
    while (nodes_.size() - level > 1)
        lay_out_level(false, bucket, std::exchange(level, nodes_.size()), nodes_.size());
    return nodes_.back().page;
}

// bbolt requires two children in each branch, so no split leaves a node with a single element.
void Writer::lay_out_level(bool is_leaf, std::size_t bucket, std::size_t first, std::size_t end) {
    do {
        Node node{is_leaf, bucket, first, 0, pages_, {}};
        std::size_t bytes = page_head_bytes;
        for (; first < end; ++first, ++node.count) {
            Item item = item_at(node, node.count);
            const std::size_t more = element_bytes + item.key.size() + item.value.size();
            if (bytes + more > pages_for(bytes) * usual_page_bytes && node.count >= 2 && end - first >= 2)
                break;
            bytes += more;
            if (node.count == 0) node.first_key = std::move(item.key);
        }
        pages_ += pages_for(bytes);
        nodes_.push_back(std::move(node));
    } while (first < end);
}

Item Writer::item_at(const Node& node, std::size_t index) const {
    return node.is_leaf ? buckets_[node.bucket].item(node.first + index)
                        : Item{nodes_[node.first + index].first_key, {}};
}

std::uint64_t Writer::bytes_left() const {
    if (nodes_written_ == nodes_.size()) return 0;
    return (pages_ - (nodes_written_ == 0 ? 0 : nodes_[nodes_written_].page)) * usual_page_bytes;
}

std::string Writer::next(std::size_t bytes) {
    std::string out;
    if (nodes_written_ == 0) append_first_pages(out);
    while (nodes_written_ < nodes_.size() && (out.size() < bytes || nodes_written_ == 0))
        append(out, nodes_[nodes_written_++]);
    return out;
}

void Writer::append_first_pages(std::string& out) const {
    for (const std::uint64_t transaction : {0, 1}) {
        std::string meta;
        for (const std::uint64_t number : {magic, format_version, usual_page_bytes, std::uint64_t{0}})
            append_number(meta, number, 4);
        meta += bucket_value(nodes_.back().page);
        for (const std::uint64_t number : {free_list_id, pages_, transaction})
            append_number(meta, number, 8);
        append_number(meta, hash_of_meta(meta), 8);
        append_page(out, transaction, meta_page, 0, meta);
    }
    append_page(out, free_list_id, free_list_page, 0, {});
}

void Writer::append(std::string& out, const Node& node) const {
    std::string elements, items;
    for (std::size_t index = 0; index < node.count; ++index) {
        const Item item = item_at(node, index);
        if (node.is_leaf) append_number(elements, node.bucket + 1 == buckets_.size() ? bucket_flag : 0, 4);
        append_number(elements, (node.count - index) * element_bytes + items.size(), 4);
        append_number(elements, item.key.size(), 4);
        if (node.is_leaf) {
            append_number(elements, item.value.size(), 4);
        } else {
            append_number(elements, nodes_[node.first + index].page, 8);
        }
        items.append(item.key).append(item.value);
    }
    append_page(out, node.page, node.is_leaf ? leaf_page : branch_page, node.count, elements + items);
}

}  // namespace kvbus::bolt
