// Decodes the parts in one chunk of a snapshot. Pure; the bytes are untrusted.
#pragma once

#include <string_view>
#include <variant>

#include "wire/reader.h"
#include "wire/schema/image.h"
#include "wire/snapshot.h"

namespace kvbus::wire {

// `take` gets each alternative of ImagePart, with views into the chunk, until it fails. Errors: damaged.
Result<void> for_each_image_part(SnapshotSection section, std::string_view chunk, const auto& take) {
    ImagePart part;
    for (Reader<Cursor> reader("chunk", chunk); !reader.rest().empty();) {
        reader.array([&](auto& io) {
            kind_field(io, part, "kind: no part of an image");
            chosen_fields(io, part);
        });
        const auto take_if_valid = [&]<class Part>(const Part& chosen) -> Result<void> {
            if (!reader.ok() || section_of<Part> != section) return Error{Code::damaged, "it cannot be read"};
            return take(chosen);
        };
        if (auto taken = std::visit(take_if_valid, part); !taken.ok()) return taken;
    }
    return {};
}

}  // namespace kvbus::wire
