// A map from ranges of keys to values, which finds the ranges that contain a key. It is a treap in the order
// of the ranges' first keys (Cormen et al., "Introduction to Algorithms", interval trees). Not thread-safe.
//
// Invariant: a node knows the range of its subtree that ends last; no child has a higher priority than its
// parent; a value keeps its address until it is erased.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/random.h"
#include "machine/key_span.h"

namespace kvbus::node {

template <class Value>
class IntervalTree {
  public:
    // Adds the range if it is new. It must have a range end.
    Value& operator[](machine::KeySpan range) { return insert(root_, range); }
    // The range must be in the tree.
    void erase(machine::KeySpan range) {
        extract(root_, range);
        --size_;
    }
    // Visits every range once, without comparing keys on the way down.
    void erase_if(const auto& is_unwanted) { size_ -= erase_if(root_, is_unwanted); }
    [[nodiscard]] std::size_t size() const { return size_; }

    // Calls `found` with the value of each range that contains the key. Returns the number of nodes visited.
    std::size_t visit(std::string_view key, const auto& found) const {
        return visit(root_.get(), key, found);
    }

  private:
    struct Node;
    using Link = std::unique_ptr<Node>;
    struct Node {
        Link left{}, right{};
        const Node* ends_last = nullptr;
        bool is_open_ended = false;
        std::string begin, end;
        std::uint64_t priority = 0;
        Value value{};

        [[nodiscard]] bool ends_after(std::string_view key) const { return is_open_ended || key < end; }
        void update() {
            ends_last = this;
            for (const Node* child : {left.get(), right.get()}) {
                if (child && !ends_last->is_open_ended && child->ends_last->ends_after(ends_last->end))
                    ends_last = child->ends_last;
            }
        }
    };

    static int compare(machine::KeySpan range, const Node& node) {
        const int order = range.key.compare(node.begin);
        return order != 0 ? order : range.range_end.compare(node.end);
    }

    // The child takes its parent's place.
    static void rotate(Link& parent, Link& child) {
        Link risen = std::move(child);
        Link& inner = &child == &parent->left ? risen->right : risen->left;
        child = std::move(inner);
        parent->update();
        inner = std::move(parent);
        parent = std::move(risen);
    }

    // All ranges of `low` come before those of `high`.
    static Link join(Link low, Link high) {
        if (!low) return high;
        if (!high) return low;
        if (low->priority > high->priority) {
            low->right = join(std::move(low->right), std::move(high));
            low->update();
            return low;
        }
        high->left = join(std::move(low), std::move(high->left));
        high->update();
        return high;
    }

    Value& insert(Link& node, machine::KeySpan range) {
        if (!node) {
            node = std::make_unique<Node>(Node{.is_open_ended = range.is_open_ended(),
                                               .begin = std::string(range.key),
                                               .end = std::string(range.range_end),
                                               .priority = priorities_.next()});
            node->update();
            ++size_;
        }
        const int order = compare(range, *node);
        if (order == 0) return node->value;
        Link& child = order < 0 ? node->left : node->right;
        Value& value = insert(child, range);
        if (child->priority > node->priority) rotate(node, child);
        node->update();
        return value;
    }

    static Link extract(Link& node, machine::KeySpan range) {
        KV_CHECK(node != nullptr, "the range is not in the tree");
        const int order = compare(range, *node);
        if (order == 0) return std::exchange(node, join(std::move(node->left), std::move(node->right)));
        Link extracted = extract(order < 0 ? node->left : node->right, range);
        if (node->ends_last == extracted.get()) node->update();
        return extracted;
    }

    static std::size_t erase_if(Link& node, const auto& is_unwanted) {
        if (!node) return 0;
        const std::size_t below = erase_if(node->left, is_unwanted) + erase_if(node->right, is_unwanted);
        if (is_unwanted(node->value)) {
            node = join(std::move(node->left), std::move(node->right));
            return below + 1;
        }
        if (below > 0) node->update();
        return below;
    }

    static std::size_t visit(const Node* node, std::string_view key, const auto& found) {
        std::size_t visited = 0;
        for (; node && node->ends_last->ends_after(key); ++visited) {
            if (key < node->begin) {
                node = node->left.get();
                continue;
            }
            visited += visit(node->left.get(), key, found);
            if (node->ends_after(key)) found(node->value);
            node = node->right.get();
        }
        return visited;
    }

    Link root_;
    std::size_t size_ = 0;
    Random priorities_{1};  // A fixed seed keeps the simulator deterministic.
};

}  // namespace kvbus::node
