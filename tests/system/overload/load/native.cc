#include <vector>

#include <kvbus/client.h>

#include "base/poll_set.h"
#include "system/overload/load/load.h"

namespace kvbus::overload {
namespace {

class NativeSender final : public Sender {
  public:
    explicit NativeSender(const Plan& plan) : value_(plan.value_bytes, 'v') {
        const ClientOptions options{.endpoints = {plan.endpoint},
                                    .timeout = std::chrono::ceil<std::chrono::milliseconds>(plan.timeout),
                                    .stay_on_endpoints = true};
        for (std::size_t count = 0; count < plan.connections; ++count)
            clients_.push_back(std::make_unique<Client>(options));
    }

    void put(const std::string& key, OnEnd on_end) override {
        next().put_async(key, value_, {}, report_to(std::move(on_end)));
    }
    void get(const std::string& key, OnEnd on_end) override {
        next().get_async(key, {}, report_to(std::move(on_end)));
    }
    void run(Duration time) override { PollSet().wait(time); }

  private:
    struct Report {
        OnEnd on_end;
        void operator()(const auto& result) const {
            on_end(result ? "ok" : std::string(name_of(result.error().code)));
        }
    };

    static Report report_to(OnEnd on_end) { return {std::move(on_end)}; }
    Client& next() { return *clients_[calls_++ % clients_.size()]; }

    std::string value_;
    std::vector<std::unique_ptr<Client>> clients_;
    std::size_t calls_ = 0;
};

}  // namespace

std::unique_ptr<Sender> native_sender(const Plan& plan) {
    return std::make_unique<NativeSender>(plan);
}

}  // namespace kvbus::overload
