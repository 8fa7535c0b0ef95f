// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/storage.h"
#include "agent/operations/saved_objects/engine/manifests.h"
#include "agent/operations/trash/engine/entries.h"
#include "agent/operations/trash/engine/restore_plan.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {

/// The input is a deleted object, a directory's record and a table of mounts.
Target trashRecordTarget()
{
    const auto seeds = [] {
        const trash::Item item{
            "0123456789ab", trash::reason::kDeleted, "a/b", "v", QString(36, u'0')};
        const kube::ObjectPtr claim = trash::claimFor(item);
        QJsonObject deleted;
        kube::setAt(deleted, "metadata.deletionTimestamp", kube::formatTime(0));
        return QByteArrayList{
            trash::kItemFormat.encode(item), trash::recordDeletion({}, *claim, deleted, 0)->value,
            "1 0 8:1 / / rw\n2 1 8:1 /a\\040b /run/pod rw\n"};
    };
    const auto run = [](const QByteArray &input) {
        const kube::State state;
        trash::Contents contents;
        trash::Restore restore;
        qsizetype outcome = trash::isMountedIn(input, "/a b") ? 100 : 0;
        if (const auto item = trash::decodeItem(input)) {
            if (trash::locationOf(*item).contains(u".."))
                return Finding{"an item lies outside the trash", {}};
            restore.items += contents.items["key"] = {"machine", *item};
        }
        if (const auto record = trash::decodeDeleted(input)) {
            contents.objects.insert(record->uid, *record);
            restore.objects += record->uid;
        }
        if (const auto object = trash::decodeObject(input))
            outcome += saved_objects::manifestOf(**object, "other").size();
        for (const trash::Entry &entry : trash::entriesOf(state, contents))
            outcome += trash::rowOf(state, entry, {}).kind.size();
        const bool isPlanned = trash::planRestore(state, contents, restore).has_value();
        return Finding{"", QByteArray::number(isPlanned ? outcome : -outcome)};
    };
    return {"trash-record", seeds, run};
}

} // namespace qd::fuzz
