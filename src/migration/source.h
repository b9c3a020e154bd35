// The etcd that is migrated, through one of its members. One thread.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "etcd/etcd.pb.h"
#include "grpc/connection.h"
#include "machine/record.h"
#include "migration/options.h"

namespace kvbus::migration {

namespace pb = etcd::pb;

inline const std::string all_keys(1, '\0');  // Use it as both the key and the range end.

[[nodiscard]] machine::Record record_of(const pb::KeyValue& kv);

// Errors are those of Connection, and name the member.
class Source {
  public:
    // Logs in at the first URL of --from that has a leader. `first` is the position to try first.
    [[nodiscard]] static Result<Source> connect(const Options& options, std::size_t first);
    // Connects for calls that need no leader, and logs in on demand. Errors begin with the literal `server`.
    [[nodiscard]] static Result<Source> open(const Options& options, const EtcdUrl& url, Duration timeout,
                                             const char* server = "etcd");
    // Works like open(), but reuses this connection's token. Any thread.
    [[nodiscard]] Result<Source> connect_to(const EtcdUrl& url, Duration timeout) const;

    [[nodiscard]] const EtcdUrl& url() const { return url_; }
    [[nodiscard]] std::uint64_t cluster() const { return cluster_; }
    [[nodiscard]] Result<Revision> revision();  // The read is linearizable.
    [[nodiscard]] Result<pb::StatusReply> status() {
        return call<pb::StatusReply>("Maintenance/Status", pb::Empty());
    }
    [[nodiscard]] grpc::Connection& connection() { return connection_; }

    template <class Reply>
    [[nodiscard]] Result<Reply> call(std::string_view method, const google::protobuf::MessageLite& request) {
        Result<std::vector<Reply>> replies = call_all<Reply>(method, {request.SerializeAsString()});
        if (!replies) return replies.error();
        return std::move(replies->front());
    }

    // The calls are in flight together.
    template <class Reply>
    [[nodiscard]] Result<std::vector<Reply>> call_all(std::string_view method,
                                                      const std::vector<std::string>& requests) {
        const Result<std::vector<std::string>> messages = exchange(method, requests);
        if (!messages) return messages.error();
        std::vector<Reply> replies(messages->size());
        for (std::size_t index = 0; index < replies.size(); ++index)
            if (!replies[index].ParseFromString((*messages)[index])) return malformed_reply();
        return replies;
    }

    [[nodiscard]] grpc::CallId open_stream(std::string_view method,
                                           const google::protobuf::MessageLite& request);
    // Returns false once the stream has ended successfully.
    [[nodiscard]] Result<bool> read(grpc::CallId stream, google::protobuf::MessageLite& message,
                                    Instant deadline);

  private:
    Source(const Options& options, EtcdUrl url, grpc::Connection connection)
        : options_(&options), url_(std::move(url)), connection_(std::move(connection)) {}
    [[nodiscard]] Result<void> greet();
    [[nodiscard]] Result<void> log_in();
    [[nodiscard]] Result<std::vector<std::string>> exchange(std::string_view method,
                                                            const std::vector<std::string>& requests);
    [[nodiscard]] Result<std::vector<std::string>> try_exchange(std::string_view method,
                                                                std::span<const std::string> requests);
    [[nodiscard]] Error malformed_reply() const;

    const Options* options_;
    const char* server_ = "etcd";
    EtcdUrl url_;
    grpc::Connection connection_;
    std::string token_;
    std::uint64_t cluster_ = 0;
    Duration timeout_{};
    bool needs_leader_ = false;  // true from greet() on
};

}  // namespace kvbus::migration
