// etcd's Put and Range over HTTP/2.
#include "bolt/etcd/protobuf.h"
#include "comparison/fleetload/connection.h"
#include "comparison/fleetload/grpc_session.h"

namespace kvbus::fleet {
namespace {

class Grpc final : public Connection {
  public:
    using Connection::Connection;

    bool consume(std::string_view bytes) override { return session_.consume(bytes); }
    std::string produce() override { return session_.produce(); }

  private:
    std::uint64_t encode(const std::string& key, std::string_view value) override {
        std::string message;
        bolt::append_bytes_field(message, 1, key);
        if (!value.empty()) bolt::append_bytes_field(message, 2, value);
        const auto on_end = [this](int id, const std::string& status) {
            finish(static_cast<std::uint64_t>(id), status == GrpcSession::success);
        };
        return static_cast<std::uint64_t>(session_.start(
            message,
            {.path = value.empty() ? "/etcdserverpb.KV/Range" : "/etcdserverpb.KV/Put", .on_end = on_end}));
    }

    GrpcSession session_;
};

}  // namespace

std::unique_ptr<Connection> grpc_connection(Tally& tally) {
    return std::make_unique<Grpc>(tally);
}

}  // namespace kvbus::fleet
