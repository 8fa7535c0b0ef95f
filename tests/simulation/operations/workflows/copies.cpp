// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/copies.h"

#include "agent/host/trash/engine/items.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/os/text_file.h"
#include "tests/simulation/operations/world.h"

#include <QDir>

namespace qd::opsim {

QStringList copiesOnDisks()
{
    QStringList found;
    for (const Machine &machine : world().machines) {
        for (const char *area : {"", "/.fenced", "/.trash"}) {
            const QDir parent(machine.directory + "/state/kube/volumes" + area);
            for (const QString &name : parent.entryList(QDir::Dirs | QDir::NoDotAndDotDot))
                found += parent.filePath(name);
        }
    }
    return found;
}

QList<ListedCopy> listedCopies()
{
    QList<ListedCopy> listed;
    for (const Machine &machine : world().machines) {
        const QString state = machine.directory + "/state";
        for (const auto &[key, volume] : world().objects().all(kube::kinds::kVolume)) {
            const auto place = kube::kinds::VolumePlace::of(volume->json);
            if (place.current.machineId == machine.id)
                listed.append(
                    {ListedCopy::Current, key.name,
                     volumes::CopyPaths::of(state, key.name, place.current.id)->installed});
            for (const kube::kinds::OldCopy &old : place.old) {
                if (old.copy.machineId == machine.id)
                    listed.append(
                        {ListedCopy::Fenced, key.name,
                         volumes::CopyPaths::of(state, key.name, old.copy.id)->fenced});
            }
        }
        const auto items = world().log.truth.getLocal({trash::itemDirectory(machine.id)});
        for (const store::Node &item : items.value_or(store::Event()).node.children) {
            const QString id = item.key.section(u'/', -1);
            listed.append({ListedCopy::Trash, id, state + u'/' + trash::kVolumeTrash + u'/' + id});
        }
    }
    return listed;
}

QByteArray rowsIn(const QString &directory)
{
    return readOrEmpty(directory + "/rows") + readOrEmpty(directory + "/fs/data/rows");
}

} // namespace qd::opsim
