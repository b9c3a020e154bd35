// A key and what each write left of it: a chain of values, the newest first, each in a block of the ValueHeap
// whose content is never written again. Plain memory, owned by Keys; History says what goes when.
//
// Always true: revisions fall along a chain, or stay the same where one revision changed the key more than
// once; a tombstone says that the key was removed, and has version 0 and no content; only the last value of a
// chain may be released, and a chain of nothing but a released tombstone does not exist.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <limits>
#include <new>
#include <string_view>

#include "base/check.h"
#include "machine/machine.h"
#include "machine/telling.h"
#include "machine/weights.h"

namespace kvbus::machine {

struct Value {
    // An allocator begins blocks 16 bytes into a cache line, so all that a read needs stands
    // in the first 48.
    std::uint32_t size = 0;
    Telling::Mark released = 0;  // 0: its own change is held; else the mark of when it was let go
    Revision create_revision;
    Revision mod_revision;
    std::uint64_t version = 0;
    LeaseId lease;
    std::uint64_t hash = 0;  // of the whole record and its deadline: its part in content_hash()
    Value* older = nullptr;  // none: there was nothing, or it is forgotten
    Value** link = nullptr;  // the chain's pointer to this value, so that the value can be moved

    [[nodiscard]] bool is_tombstone() const { return version == 0; }
    [[nodiscard]] std::string_view view() const { return {reinterpret_cast<const char*>(this + 1), size}; }
    [[nodiscard]] std::uint64_t bytes_held() const { return weights::value + size; }

    // So that a step of an image takes about the same time, whatever the size of values.
    [[nodiscard]] std::size_t image_parts() const { return 1 + size / 1024; }

    [[gnu::always_inline]] void prefetch_head() const {
        __builtin_prefetch(this);
        __builtin_prefetch(&link);
    }

    // The head must be in the cache. What is large arrives while its beginning is copied.
    [[gnu::always_inline]] void prefetch_content() const {
        constexpr std::size_t line = 64;
        constexpr std::size_t bytes_max = 512;
        const std::size_t end = std::min<std::size_t>(size, bytes_max);
        for (std::size_t at = 0; at < end; at += line)
            __builtin_prefetch(view().data() + at);
        __builtin_prefetch(view().data() + end);
    }

    // Makes this value the head of a chain.
    void push_onto(Value*& head) {
        older = head;
        if (older != nullptr) older->link = &older;
        link = &head;
        head = this;
    }
};

struct Key {
    Value* newest = nullptr;
    std::uint32_t size = 0;
    std::uint32_t zone = 0;  // machine/zone_map.h

    [[nodiscard]] bool is_live() const { return newest != nullptr && !newest->is_tombstone(); }
    [[nodiscard]] std::string_view view() const { return {reinterpret_cast<const char*>(this + 1), size}; }
    [[nodiscard]] std::uint64_t bytes_held() const { return weights::key + size; }

    static Key* make(std::string_view name);
    static void destroy(Key* key) { std::free(key); }
};

[[nodiscard]] inline Record record_of(const Key& key, const Value& value) {
    return {key.view(), value.view(), value.create_revision, value.mod_revision, value.version, value.lease};
}

// A T and a copy of `bytes` behind it.
template <class T>
T* make_in(void* memory, std::string_view bytes) {
    T* made = new (memory) T;
    made->size = static_cast<std::uint32_t>(bytes.size());
    if (!bytes.empty()) std::memcpy(made + 1, bytes.data(), bytes.size());
    return made;
}

// The same in an allocation of its own.
template <class T>
T* make_with(std::string_view bytes) {
    KV_CHECK(bytes.size() <= std::numeric_limits<std::uint32_t>::max(), "no limit was kept on the way here");
    void* memory = std::malloc(sizeof(T) + bytes.size());
    KV_CHECK(memory != nullptr, "out of memory");
    return make_in<T>(memory, bytes);
}

inline Key* Key::make(std::string_view name) {
    return make_with<Key>(name);
}

}  // namespace kvbus::machine
