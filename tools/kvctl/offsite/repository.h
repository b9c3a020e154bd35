// The off-site copy of one cluster: a folder of a store, with the layout of layout.h. Any thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "kvctl/offsite/age/keys.h"
#include "kvctl/offsite/layout.h"
#include "kvctl/offsite/store/store.h"

namespace kvbus::kvctl::offsite {

// Whether a command's argument names a copy: s3://…, file://…, or a directory with such objects.
[[nodiscard]] bool is_copy(const std::string& argument);
// Any other text is a directory's path. Errors: invalid_argument.
[[nodiscard]] Result<std::shared_ptr<Store>> open_store(const std::string& url, IsCancelled is_cancelled);
// The URL without its options, as members and messages show it.
[[nodiscard]] std::string shown_url(const std::string& url);

// The folders of the clusters in a store, or only "" if the store is such a folder itself.
[[nodiscard]] Result<std::vector<std::string>> cluster_folders(Store& store);

class Repository {
  public:
    Repository(std::shared_ptr<Store> store, std::string folder)
        : store_(std::move(store)), folder_(std::move(folder)) {}

    [[nodiscard]] const std::string& folder() const { return folder_; }
    [[nodiscard]] Result<std::vector<Base>> bases() const;                   // The oldest comes first.
    [[nodiscard]] Result<std::vector<Segment>> segments(Index after) const;  // See next_segment().

    // Names begin with base_folder or log_folder. Errors of get() begin with the name.
    [[nodiscard]] Result<void> put(const std::string& name, std::string_view bytes) const;
    [[nodiscard]] Result<std::string> get(const std::string& name,
                                          std::span<const age::Identity> identities) const;

    // Deletes what only times before `oldest` need. An interruption leaves no base whose log is gone.
    [[nodiscard]] Result<void> expire(Moment oldest) const;

  private:
    std::shared_ptr<Store> store_;
    std::string folder_;
};

}  // namespace kvbus::kvctl::offsite
