// A directory whose requests are recorded, and may fail or block.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "kvctl/offsite/store/store.h"

namespace kvbus::kvctl::offsite {

class FaultyStore final : public Store {
  public:
    explicit FaultyStore(const std::string& path) : files_(directory_store(path)) {}

    // A request reads like "put FOLDER/log/NAME". Those that contain both texts fail from now on.
    void fail(std::string verb, std::string folder, Code code = Code::unavailable) {
        const std::lock_guard lock(mutex_);
        fault_ = {std::move(verb), std::move(folder), code};
    }
    void heal() { fail("nothing", ""); }
    // Puts in this folder block until another folder is named.
    void hold(std::string folder) {
        const std::lock_guard lock(mutex_);
        held_folder_ = std::move(folder);
        released_.notify_all();
    }
    [[nodiscard]] std::vector<std::string> requests(const std::string& verb, const std::string& folder) {
        const std::lock_guard lock(mutex_);
        std::vector<std::string> found;
        for (const std::string& request : requests_)
            if (Fault{verb, folder}.matches(request)) found.push_back(request);
        return found;
    }

    Result<void> put(const std::string& name, std::string_view bytes) override {
        const Result<void> allowed = note("put " + name);
        return allowed ? files_->put(name, bytes) : allowed;
    }
    Result<std::string> get(const std::string& name) override { return files_->get(name); }
    Result<void> remove(const std::string& name) override { return files_->remove(name); }
    Result<void> list(const std::string& folder, const std::string& after, const Visit& visit) override {
        const Result<void> allowed = note("list " + folder);
        return allowed ? files_->list(folder, after, visit) : allowed;
    }

  private:
    struct Fault {
        std::string verb = "nothing", folder;
        Code code = Code::ok;

        [[nodiscard]] bool matches(const std::string& request) const {
            return request.starts_with(verb) && request.find(folder) != std::string::npos;
        }
    };

    Result<void> note(const std::string& request) {
        std::unique_lock lock(mutex_);
        requests_.push_back(request);
        released_.wait(lock, [&] { return !Fault{"put", held_folder_}.matches(request); });
        return fault_.matches(request) ? Error{fault_.code, "the store fails"} : Result<void>{};
    }

    const std::unique_ptr<Store> files_;
    std::mutex mutex_;
    std::condition_variable released_;
    std::string held_folder_ = "nothing";
    Fault fault_;
    std::vector<std::string> requests_;
};

}  // namespace kvbus::kvctl::offsite
