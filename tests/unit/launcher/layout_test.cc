#include "launcher/directory/layout.h"

#include <gtest/gtest.h>

namespace kvbus::launcher {
namespace {

using enum EtcdContent;
using enum Layout;

constexpr HomeListing empty_node{NodeFiles::empty}, restored_node{NodeFiles::restored},
    used_node{NodeFiles::log};

TEST(Layout, OfEachKindOfDirectory) {
    const std::pair<Layout, Listing> table[] = {
        {current, {}},
        {current, {.member = empty_node, .etcd = placeholders}},
        {current, {.member = used_node, .etcd = exported}},
        {current, {.member = restored_node, .etcd = placeholders, .has_restored_wal = true}},
        {old_layout, {.top = used_node}},
        {movable_old_layout, {.top = used_node, .etcd = placeholders}},
        {movable_old_layout, {.top = restored_node, .etcd = exported}},
        {restore_over_member, {.top = restored_node, .member = used_node, .etcd = exported}},
        {loose_restore, {.top = {.has_loose_restore = true, .has_restore_chunks = true}}},
        {interrupted_restore, {.member = {.has_restore_chunks = true}}},
        {interrupted_replacement, {.member = {.has_replacement = true}, .etcd = exported}},
        {leftover_link, {.top = {.has_link = true}, .member = used_node, .etcd = placeholders}},
        {awaits_import, {.member = used_node, .etcd = foreign, .has_restored_wal = true}},
        {two_restores, {.top = restored_node, .etcd = foreign, .has_restored_wal = true}},
        {restored_placeholder, {.etcd = placeholders, .has_restored_wal = true}},
        {etcd_data, {.etcd = foreign, .has_database = true}},
        {etcd_data, {.etcd = foreign, .has_restored_wal = true, .has_etcd_run = true}},
        {foreign_database, {.member = used_node, .etcd = foreign, .has_database = true}},
        {two_node_directories, {.top = used_node, .member = used_node, .etcd = placeholders}},
        {export_only, {.member = empty_node, .etcd = exported}},
        {export_only, {.top = empty_node, .etcd = exported}},
        {node_directory_missing, {.etcd = placeholders}},
        {etcd_files_missing, {.member = used_node}},
        {is_member_directory, {.top = used_node, .has_top_database = true}},
        {is_etcd_member_directory, {.has_top_database = true}},
        {awaits_takeover, {.etcd = foreign, .has_database = true, .has_stopped_etcd = true}},
        {etcd_data, {.top = empty_node, .etcd = foreign, .has_stopped_etcd = true}},
        {etcd_data, {.top = {.has_link = true}, .etcd = foreign, .has_stopped_etcd = true}},
        {etcd_data, {.top = {.has_loose_restore = true}, .etcd = foreign, .has_stopped_etcd = true}},
        {etcd_data, {.member = {.has_link = true}, .etcd = foreign, .has_stopped_etcd = true}},
        {etcd_data, {.member = used_node, .etcd = foreign}},
        {awaits_import,
         {.member = used_node, .etcd = foreign, .has_database = true, .has_restored_wal = true}},
        {two_restores, {.top = {.has_loose_restore = true}, .etcd = foreign, .has_restored_wal = true}},
        {leftover_link, {.top = {.has_link = true}, .etcd = foreign, .has_restored_wal = true}},
        {leftover_link, {.member = {.has_link = true}, .etcd = foreign, .has_restored_wal = true}},
        {leftover_link, {.top = used_node, .member = {.has_link = true}}},
        {interrupted_replacement, {.top = {.has_replacement = true}}},
        {old_layout, {.top = {.node = NodeFiles::log, .has_replacement = true}}},
        {loose_restore, {.member = {.has_loose_restore = true}}},
        {interrupted_restore, {.top = {.has_restore_chunks = true}}},
        {restore_over_member, {.top = restored_node, .member = empty_node}},
        {movable_old_layout, {.top = restored_node}},
        {two_node_directories, {.top = used_node, .member = restored_node}},
        {current, {.top = empty_node, .member = used_node, .etcd = placeholders}},
        {current, {.member = restored_node}},
        {is_kvd_directory, {.has_top_log = true}},
    };
    for (std::size_t row = 0; row < std::size(table); ++row)
        EXPECT_EQ(classify(table[row].second), table[row].first) << "row " << row;
}

TEST(Layout, NoMemberStartsWithoutDataBesideADatabaseThatHasSome) {
    for (const EtcdContent content : {exported, foreign}) {
        for (const HomeListing& top : {HomeListing{}, empty_node}) {
            for (const HomeListing& member : {HomeListing{}, empty_node})
                EXPECT_TRUE(is_refused(
                    classify({.top = top, .member = member, .etcd = content, .has_database = true})));
        }
    }
}

}  // namespace
}  // namespace kvbus::launcher
