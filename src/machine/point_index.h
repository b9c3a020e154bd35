// A hash index over items that live elsewhere: open addressing with linear probing, in many small tables, so
// that growing one never takes more than a few milliseconds whatever the number of items.
//
// It is ours, and no library's, for one thing: prefetch(). A look-up in a large map waits for memory two or
// three times, about a microsecond; a batch that first prefetches waits for all its keys at once.
//
// Always true: an item stands at or after the slot that its hash names, with no empty slot between.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace kvbus::machine {

template <class Item>
class PointIndex {
  public:
    // The item with this hash that `same` accepts, or nullptr.
    template <class Same>
    [[nodiscard]] Item* find(std::uint64_t hash, const Same& same) const {
        const Table& table = table_of(hash);
        if (table.slots.empty()) return nullptr;
        for (std::size_t at = table.home(hash);; at = table.after(at)) {
            const Slot& slot = table.slots[at];
            if (slot.is_empty()) return nullptr;
            if (slot.hash == static_cast<std::uint32_t>(hash) && same(*slot.item())) return slot.item();
        }
    }

    // The item must not be there yet.
    void insert(std::uint64_t hash, Item* item) {
        Table& table = table_of(hash);
        if ((table.count + 1) * 4 > table.slots.size() * 3)
            table.resize(std::max(slots_min, table.slots.size() * 2));
        table.place(Slot(hash, item));
        ++table.count;
    }

    // The item must be there.
    void erase(std::uint64_t hash, const Item* item) {
        Table& table = table_of(hash);
        std::size_t hole = table.home(hash);
        while (table.slots[hole].item() != item)
            hole = table.after(hole);
        // What follows moves up where it may, so that no search ends early at the hole.
        for (std::size_t at = table.after(hole); !table.slots[at].is_empty(); at = table.after(at)) {
            const std::size_t from_home = (at - table.home(table.slots[at].hash)) & table.mask();
            const std::size_t from_hole = (at - hole) & table.mask();
            if (from_home < from_hole) continue;
            table.slots[hole] = table.slots[at];
            hole = at;
        }
        table.slots[hole] = {};
        --table.count;
        if (table.slots.size() > slots_min && table.count * 8 < table.slots.size())
            table.resize(table.slots.size() / 2);
    }

    // Starts to bring the slot of this hash into the cache.
    void prefetch(std::uint64_t hash) const {
        const Table& table = table_of(hash);
        if (!table.slots.empty()) __builtin_prefetch(&table.slots[table.home(hash)]);
    }

    // A position in a walk over all items. The walk may miss or repeat items that move meanwhile.
    struct Cursor {
        std::size_t table = 0;
        std::size_t slot = 0;
        [[nodiscard]] bool is_at_end() const { return table >> table_bits != 0; }
    };
    // Returns nullptr at the end.
    [[nodiscard]] Item* next(Cursor& cursor) const {
        for (; !cursor.is_at_end(); cursor = {cursor.table + 1, 0}) {
            for (const std::vector<Slot>& slots = tables_[cursor.table].slots; cursor.slot < slots.size();)
                if (Item* item = slots[cursor.slot++].item()) return item;
        }
        return nullptr;
    }

  private:
    // Twelve bytes: a pointer would have it take sixteen, and there are two slots for each item.
    struct Slot {
        std::uint32_t hash = 0;  // its lower half, which says where the slot is
        std::array<std::uint32_t, 2> pointer{};

        Slot() = default;
        Slot(std::uint64_t full_hash, Item* item)
            : hash(static_cast<std::uint32_t>(full_hash)),
              pointer(std::bit_cast<std::array<std::uint32_t, 2>>(item)) {}
        [[nodiscard]] Item* item() const { return std::bit_cast<Item*>(pointer); }
        [[nodiscard]] bool is_empty() const { return item() == nullptr; }
    };
    static_assert(sizeof(Slot) == 12 && sizeof(Item*) == 8);
    struct Table {
        std::vector<Slot> slots;  // their number is a power of two, or zero
        std::size_t count = 0;

        [[nodiscard]] std::size_t mask() const { return slots.size() - 1; }
        [[nodiscard]] std::size_t home(std::uint64_t hash) const { return hash & mask(); }
        [[nodiscard]] std::size_t after(std::size_t at) const { return (at + 1) & mask(); }

        void place(Slot slot) {
            std::size_t at = home(slot.hash);
            while (!slots[at].is_empty())
                at = after(at);
            slots[at] = slot;
        }
        void resize(std::size_t size) {
            const std::vector<Slot> old = std::move(slots);
            slots = std::vector<Slot>(size);
            for (const Slot& slot : old) {
                if (!slot.is_empty()) place(slot);
            }
        }
    };

    static constexpr int table_bits = 8;
    static constexpr std::size_t slots_min = 16;
    [[nodiscard]] const Table& table_of(std::uint64_t hash) const {
        return tables_[hash >> (64 - table_bits)];
    }
    [[nodiscard]] Table& table_of(std::uint64_t hash) { return tables_[hash >> (64 - table_bits)]; }

    std::array<Table, std::size_t{1} << table_bits> tables_;
};

}  // namespace kvbus::machine
