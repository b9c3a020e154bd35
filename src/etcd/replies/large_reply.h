// One message, encoded for gRPC or as JSON part by part, so that its records are in memory only once. It is
// built from the inside out, since gRPC puts each length before its content. One thread at a time.
//
// Invariant: its memory is claimed from the budget, and is freed as the bytes are taken.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string_view>

#include "etcd/replies/reply_budget.h"
#include "etcd/replies/reply_piece.h"
#include "etcd/rpc/codec.h"

namespace kvbus::etcd {

// This is gRPC's limit of 2 GiB, less space for the headers around the records.
constexpr std::size_t large_reply_bytes_max = 2047 << 20;

class LargeReply {
  public:
    // Where a part of the message begins. The part reaches to the end of what is encoded so far.
    struct Mark {
        std::size_t pieces = 0;
        std::size_t bytes = 0;
    };

    LargeReply(ReplyBudget& budget, bool is_grpc) : claim_(budget), is_grpc_(is_grpc) {}

    [[nodiscard]] ReplyBudget::Claim& claim() { return claim_; }
    [[nodiscard]] Mark mark() const { return {pieces_.size(), size_}; }
    [[nodiscard]] std::size_t size() const { return size_; }

    // Returns an error if the reply can never grow by `bytes`.
    [[nodiscard]] std::optional<Status> refusal_of(std::size_t bytes) const;
    // These three fail with budget_exhausted, or because the reply alone is too large.
    [[nodiscard]] std::optional<Status> reserve(std::size_t bytes);  // Charges memory outside of the reply.
    [[nodiscard]] std::optional<Status> add_message(const Message& message);
    // `part` has one repeated field and nothing else. Its elements continue the list that begins at `list`.
    [[nodiscard]] std::optional<Status> add_elements(Mark list, const Message& part);

    void begin_element(Mark list);
    void end_element(Mark element, int field);  // Makes the message at `element` an item of a repeated field.
    // Makes a message of the list, as its `field`, and of the fields of `rest`, which has at least one.
    void end_list(Mark list, const Message& rest, int field);
    // Makes the message at `inner` the only field of a message of the type of `outer`.
    void wrap(Mark inner, const Message& outer, int field);
    void frame();  // Adds gRPC's prefix. Call it once, when the message is complete.

    // Returns the next bytes, which are valid until the next call, or "" at the end.
    [[nodiscard]] std::string_view take(std::size_t bytes_max);

  private:
    [[nodiscard]] std::optional<Status> add_piece(std::size_t bytes);
    [[nodiscard]] std::optional<Status> add_text(std::string_view text);
    void insert(Mark at, std::string_view bytes);

    ReplyBudget::Claim claim_;
    bool is_grpc_;
    std::list<ReplyPiece> pieces_;
    std::size_t size_ = 0;
    std::size_t taken_ = 0;  // This is an offset into the first piece.
};

}  // namespace kvbus::etcd
