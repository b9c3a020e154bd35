// kvbus's protocol as a DEALER of ZMTP 3, with one request in each message.
#include <stdexcept>
#include <utility>

#include "comparison/fleetload/connection.h"
#include "wire/client_frames.h"

namespace kvbus::fleet {
namespace {

using namespace std::string_view_literals;

constexpr std::size_t greeting_bytes = 64;
constexpr char long_flag = 2, command_flag = 4;

class Native final : public Connection {
  public:
    Native(Tally& tally, std::uint64_t client_id) : Connection(tally), client_{client_id} {
        output_.assign("\xff\0\0\0\0\0\0\0\1\x7f\3\1NULL"sv).resize(greeting_bytes);
    }

    bool consume(std::string_view bytes) override {
        std::string_view rest = input_.append(bytes);
        if (!is_greeted_) {
            if (rest.size() < greeting_bytes) return false;
            rest.remove_prefix(greeting_bytes);
            output_.append("\4\x1c\5READY\x0bSocket-Type\0\0\0\6DEALER"sv);
            is_greeted_ = true;
        }
        while (const std::size_t taken = take_frame(rest))
            rest.remove_prefix(taken);
        input_.erase(0, input_.size() - rest.size());
        return is_ready_;
    }

    std::string produce() override { return std::exchange(output_, {}); }

  private:
    std::uint64_t encode(const std::string& key, std::string_view value) override {
        wire::Request request{.id = ++last_id_, .body = wire::RangeRequest{{key}}};
        if (!value.empty())
            request.body = machine::Command{client_, Sequence{last_id_},
                                            Sequence{in_flight() > 0 ? oldest_id() : last_id_},
                                            machine::Put{key, value}};
        std::string body;
        wire::append_request(body, request);
        append_big_endian(output_ += long_flag, body.size(), 8);
        output_ += body;
        return last_id_;
    }

    // Returns the size of the first frame, or 0 while it is incomplete.
    std::size_t take_frame(std::string_view bytes) {
        if (bytes.empty()) return 0;
        const std::size_t head = (bytes[0] & long_flag) != 0 ? 9 : 2;
        std::size_t size = 0;
        for (const char byte : bytes.substr(1, head - 1))
            size = size << 8 | static_cast<unsigned char>(byte);
        if (bytes.size() < head + size) return 0;
        is_ready_ = true;
        for (wire::ReplyReader replies(bytes.substr(head, size));
             (bytes[0] & command_flag) == 0 && !replies.done();) {
            const auto reply = replies.next();
            if (!reply) throw std::runtime_error(reply.error().message);
            finish(reply->head.id, !std::holds_alternative<Error>(reply->body));
        }
        return head + size;
    }

    ClientId client_;
    std::uint64_t last_id_ = 0;
    std::string input_, output_;
    bool is_greeted_ = false;
    bool is_ready_ = false;
};

}  // namespace

std::unique_ptr<Connection> native_connection(Tally& tally, std::uint64_t client_id) {
    return std::make_unique<Native>(tally, client_id);
}

}  // namespace kvbus::fleet
