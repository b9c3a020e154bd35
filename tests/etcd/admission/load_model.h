// Clients, admission control and a node of a given capacity, in virtual time.
#pragma once

#include <algorithm>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <vector>

#include "base/random.h"
#include "etcd/admission/admission.h"

namespace kvbus::etcd::admission {

using namespace std::chrono_literals;

class LoadModel {
  public:
    static constexpr Duration step = 10ms, tick_interval = 250ms, wait_max = 7s;
    static constexpr std::size_t request_memory = 16 << 20;

    struct Client {
        std::size_t value_bytes = 256;
        Duration timeout = 60s;
        std::size_t callers = 0;  // Each sends its next call when the last has ended.
        double rate = 0;          // calls a second, whatever becomes of them
        std::shared_ptr<Account> account = std::make_shared<Account>();

        double due_calls = 0;
        std::size_t open = 0, served = 0, expired = 0;
        std::map<Refusal, std::size_t> refused{};
        Duration longest{};      // of the calls that were served
        Instant last_trouble{};  // the latest beginning of a call that failed, or took over a second

        [[nodiscard]] std::size_t failed() const {
            std::size_t count = expired;
            for (const auto& [reason, calls] : refused)
                count += calls;
            return count;
        }
    };

    explicit LoadModel(std::uint64_t seed) : random(seed) {
        quotas.request_bytes.set_capacity(request_memory);
    }

    Client& add(Client client, std::uint64_t host = 0) {
        client.account->flow = {host, clients_.size()};
        return clients_.emplace_back(std::move(client));
    }
    void set_capacity(double calls_per_second, std::size_t value_bytes) {
        cost_per_second = calls_per_second * static_cast<double>(value_bytes + request_overhead_cost);
    }

    void run(Duration time) {
        for (const Instant end = now + time; now < end; now += step) {
            // As node::Writes::credit(), for a window of a quarter of a second.
            admission.set_credit({.writes = static_cast<std::uint64_t>(cost_per_second / 2) + 1,
                                  .uploads = request_memory / Quota::scarce_divisor});
            for (Client& client : clients_)
                offer(client);
            serve_at_node();
            do {
                admission.serve();
                admission.serve_calls(UINT64_MAX);
            } while (admission.is_due());
            peak_memory = std::max(peak_memory, quotas.request_bytes.used());
            if (now >= next_tick_) tick();
        }
    }

    Random random;
    Instant now{1h};
    double cost_per_second = 0;
    std::size_t peak_memory = 0;
    Quotas quotas;
    Admission admission{quotas, wait_max};

  private:
    struct Call {
        Call(LoadModel& model, Client& owner)
            : client(owner),
              began(model.now),
              ticket(model.admission, owner.account, {.kind = Kind::write}, began,
                     [&model, this] { model.advance(*this); }) {}

        Client& client;
        Instant began;
        Ticket ticket;
        bool is_at_node = false, has_ended = false;
    };

    void offer(Client& client) {
        client.due_calls += client.rate * std::chrono::duration<double>(step).count() *
                            static_cast<double>(random.between(0, 200)) / 100;
        for (; client.due_calls >= 1; client.due_calls -= 1)
            begin(client);
        for (std::size_t idle = client.callers - std::min(client.callers, client.open); idle > 0; --idle)
            begin(client);
    }

    void begin(Client& client) {
        if (const auto reason = admission.judge(now, *client.account, Kind::write, client.timeout)) {
            ++client.refused[*reason];
            client.last_trouble = now;
            return;
        }
        ++client.open;
        advance(calls_.emplace_back(*this, client));
    }

    void advance(Call& call) {
        const std::size_t bytes = call.client.value_bytes;
        const bool has_arrived = call.ticket.may_upload(bytes);
        if (!call.ticket.note_buffered(has_arrived ? bytes : std::min(bytes, free_message_bytes)))
            return fail(call, call.client.refused[Refusal::request_memory]);
        if (!has_arrived || !call.ticket.may_run(bytes)) return;
        call.ticket.note_running();
        KV_CHECK(call.ticket.note_buffered(0));
        call.is_at_node = true;
        at_node_.push_back(&call);
    }

    // The node drops a write whose deadline has passed, at no cost.
    void serve_at_node() {
        node_budget_ += cost_per_second * std::chrono::duration<double>(step).count() *
                        static_cast<double>(random.between(50, 150)) / 100;
        for (; !at_node_.empty(); at_node_.pop_front()) {
            Call& call = *at_node_.front();
            Client& client = call.client;
            if (now - call.began >= client.timeout) {
                fail(call, client.expired);
                continue;
            }
            const auto cost = static_cast<double>(client.value_bytes + request_overhead_cost);
            if (node_budget_ < cost) return;
            node_budget_ -= cost;
            ++client.served;
            client.longest = std::max(client.longest, now - call.began);
            if (now - call.began > 1s) client.last_trouble = std::max(client.last_trouble, call.began);
            call.ticket.note_served();
            end(call);
        }
        node_budget_ = 0;
    }

    void tick() {
        next_tick_ = now + tick_interval;
        admission.tick(now);
        for (Call& call : calls_) {
            if (call.has_ended || call.is_at_node) continue;
            if (now - call.began >= call.client.timeout) {
                fail(call, call.client.expired);
            } else if (call.ticket.has_stalled(now)) {
                fail(call, call.client.refused[Refusal::stall]);
            }
        }
        calls_.remove_if([](const Call& call) { return call.has_ended; });
    }

    static void fail(Call& call, std::size_t& counter) {
        ++counter;
        call.client.last_trouble = std::max(call.client.last_trouble, call.began);
        end(call);
    }
    static void end(Call& call) {
        call.ticket.release();
        call.has_ended = true;
        --call.client.open;
    }

    std::deque<Client> clients_;
    std::list<Call> calls_;
    std::deque<Call*> at_node_;
    double node_budget_ = 0;
    Instant next_tick_{};
};

}  // namespace kvbus::etcd::admission
