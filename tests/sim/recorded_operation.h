// An operation with its own copy of all that it views, so that the ledger can check it later. One thread.
#pragma once

#include <string>
#include <variant>

#include "base/check.h"
#include "client/stored_operation.h"
#include "wire/owned_command.h"

namespace kvbus::sim {

class RecordedOperation {
  public:
    void store(const client::Operation& operation) {
        KV_CHECK(!std::holds_alternative<wire::WatchRequest>(operation), "watches have a check of their own");
        shape_ = operation;
        if (const auto* command = std::get_if<machine::Command>(&operation)) command_.assign(*command);
        if (const auto* range = std::get_if<wire::RangeRequest>(&operation)) {
            key_ = range->query.key;
            range_end_ = range->query.range_end;
        }
    }

    [[nodiscard]] bool is_write() const { return std::holds_alternative<machine::Command>(shape_); }
    [[nodiscard]] bool is_campaign() const {
        return is_write() &&
               std::holds_alternative<machine::Campaign>(std::get<machine::Command>(shape_).operation);
    }

    // With views into this object.
    [[nodiscard]] client::Operation view() const {
        if (is_write()) return command_.view();
        client::Operation operation = shape_;
        if (auto* range = std::get_if<wire::RangeRequest>(&operation)) {
            range->query.key = key_;
            range->query.range_end = range_end_;
        }
        return operation;
    }

  private:
    client::Operation shape_;  // its views are not used
    wire::OwnedCommand command_;
    std::string key_;
    std::string range_end_;
};

}  // namespace kvbus::sim
