#include "kvctl/offsite/upload/segment_builder.h"

#include <algorithm>

#include "base/check.h"
#include "wire/archive.h"
#include "wire/batch.h"

namespace kvbus::kvctl::offsite {

// Entries have only cluster time, which stands still while there is no leader. So a time that is counted back
// from now is never too early, and a restore to a moment has no write that was made after it.
void SegmentBuilder::add(const wire::LogPiece& piece, Moment now) {
    KV_CHECK(empty() || piece.entries.empty() || piece.epoch == segment_.last.epoch,
             "a segment has one epoch");
    for (const raft::Entry& entry : piece.entries) {
        if (entry.type == raft::EntryType::commands) {
            const auto made = std::chrono::floor<Moment>(wire::BatchReader(entry.data.view()).time());
            segment_.time =
                std::max(segment_.time, now - piece.idle - std::max(piece.cluster_time - made, Moment{}));
        }
        segment_.last = {segment_.last.index + 1, piece.epoch};
        const bool has_hash = piece.is_complete && &entry == &piece.entries.back();
        wire::append_archived(batch_, cluster_,
                              {{{entry.id.term, segment_.last.index}, entry.type, entry.data},
                               segment_.time,
                               has_hash ? piece.state_hash : 0});
        if (batch_.size() >= wire::archive_batch_bytes) compress_batch();
    }
}

void SegmentBuilder::compress_batch() {
    std::string frame;
    compressor_.append(frame, batch_);
    wire::append_compressed(compressed_, cluster_, frame, batch_.size());
    batch_.clear();
}

std::pair<Segment, std::string> SegmentBuilder::take() {
    KV_CHECK(!empty(), "a segment has an entry");
    if (!batch_.empty()) compress_batch();
    std::pair taken{segment_, std::exchange(compressed_, {})};
    segment_.after = segment_.last;
    return taken;
}

}  // namespace kvbus::kvctl::offsite
