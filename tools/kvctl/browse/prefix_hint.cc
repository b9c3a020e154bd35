#include "kvctl/browse/prefix_hint.h"

#include "kvctl/output.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {

// A name with a final slash needs no keys to be a folder: they may all have been deleted by mistake.
void warn_if_folder(Client& client, const std::string& key) {
    const std::string folder = key.ends_with('/') ? key : key + '/';
    if (folder != key) {
        const Result<GetResult> inside =
            client.get(folder, {.range_end = prefix_end(folder), .count_only = true});
        if (!inside || inside->count == 0) return;
    }
    write_warning("only the key " + go_quoted(key) + " was read; for the keys below it, use --prefix " +
                  go_quoted(folder));
}

}  // namespace kvbus::kvctl
