// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/data_tools.h"

#include "agent/cluster/control/disk_space.h"
#include "agent/operations/backup/instant_backup.h"
#include "agent/operations/volumes/rsync.h"
#include "shared/async/notifier.h"
#include "shared/base/string_utils.h"
#include "tests/simulation/operations/disk.h"
#include "tests/simulation/operations/world.h"

namespace qd::opsim {
namespace {

/// The directories that are being sent, oldest first.
QList<std::pair<Process *, QString>> g_senders;

/// A copy can be interrupted here: by an error, a crash or a power cut.
bool passesHalfway(const QString &what)
{
    return world().noteEffect(currentProcess(), "is halfway through " + what) &&
           currentProcess().isAlive && !currentMachine().breaksCopies;
}

/// An interrupted restore leaves a part of the files, the last of them cut short.
Result<void> restoreFiles(const QString &directory, const Files &files)
{
    QD_TRY(copyTree(directory, firstHalfOf(files)));
    if (!passesHalfway("restic restore"))
        return fail(code::io, "connection reset");
    return copyTree(directory, files);
}

/// The directory of this volume that the current node can get from a sender.
Result<Files> filesFromSender(const QString &volume)
{
    for (auto each = g_senders.crbegin(); each != g_senders.crend(); ++each) {
        const auto &[process, path] = *each;
        if (process->isAlive && path.contains(volume) &&
            world().canReach(process->node, currentProcess().node))
            return readTree(path);
    }
    return fail(code::io, "rsync lost its connection");
}

Snapshot takeSnapshot(const os::Command &command)
{
    Snapshot snapshot;
    for (qsizetype i = 0; (i = command.arguments.indexOf("--tag", i) + 1) > 0;)
        snapshot.tags += command.arguments[i];
    if (command.directory.isEmpty())
        return snapshot;
    for (const QString &path : QString::fromUtf8(command.input).split(u'\n')) {
        const Files files = readTree(command.directory + u'/' + path);
        snapshot.files.insert(path + u'/', {});
        for (const auto &[name, bytes] : files.asKeyValueRange())
            snapshot.files.insert(path + u'/' + name, bytes);
    }
    return snapshot;
}

os::Output restic(const os::Command &command)
{
    const QStringList &words = command.arguments;
    const auto wordAfter = [&words](const char *word, int skipped = 0) {
        return words.value(words.indexOf(word) + 1 + skipped);
    };
    const QString location = wordAfter("--repo");
    const QString verb = wordAfter("--option", 1);
    if (verb != u"init" && !g_repositories.contains(location))
        return {1, {}, "Fatal: repository does not exist"};
    QMap<QString, Snapshot> &snapshots = g_repositories[location];
    os::Output output;
    if (verb == u"snapshots")
        return {0, listSnapshots(location)};
    if (wordAfter("cat") == u"masterkey")
        return {0, R"({"encrypt": "key"})"};
    if (verb == u"backup") {
        if (!passesHalfway("restic backup")) // the snapshot is written last
            return {1, {}, "Fatal: unable to save snapshot"};
        const QString id = randomHex(32);
        snapshots.insert(id, takeSnapshot(command));
        output.output = R"({"snapshot_id": ")" + id.toLatin1() + R"("})";
    } else if (verb == u"restore") {
        if (!snapshots.contains(wordAfter("--target", 1)))
            return {1, {}, "Fatal: no matching ID found"};
        const auto restored =
            restoreFiles(wordAfter("--target"), snapshots.value(wordAfter("--target", 1)).files);
        if (!restored)
            return {1, {}, "Fatal: " + restored.error().text().toUtf8()};
    } else if (verb == u"forget") {
        for (const QString &word : words)
            snapshots.remove(word);
    } else if (verb != u"init" && verb != u"prune") { // snapshots share no data here
        violated("no stand-in for " + words.join(u' '));
    }
    if (!world().noteEffect(currentProcess(), "ran restic " + verb + " in " + location))
        return {1, {}, "Fatal: connection reset"};
    return output;
}

} // namespace

QByteArray listSnapshots(const QString &location)
{
    QJsonArray list;
    const QMap<QString, Snapshot> snapshots = g_repositories.value(location);
    for (const auto &[id, snapshot] : snapshots.asKeyValueRange())
        list.append(QJsonObject{{"id", id}, {"tags", QJsonArray::fromStringList(snapshot.tags)}});
    return QJsonDocument(list).toJson();
}

void installDataTools()
{
    world().programs["restic"] = restic;
    world().programs["nice"] = [](const os::Command &du) {
        return os::Output{0, QByteArray::number(bytesBelow(du.arguments.last())) + "\t."};
    };
    world().programs["rm"] = [](const os::Command &command) {
        const QString &path = command.arguments.last();
        if (!isPathWithin(path, currentMachine().directory))
            violated("rm " + path);
        const bool isRemoved = QFile::remove(path) || QDir(path).removeRecursively();
        noteFileChange();
        return os::Output{!world().noteEffect(currentProcess(), "ran rm") || !isRemoved};
    };
}

} // namespace qd::opsim

namespace qd {

Task<> volumes::sendDirectory(int, QString directory, QString)
{
    const std::pair sender(&opsim::currentProcess(), directory);
    opsim::g_senders.append(sender);
    const auto end = qScopeGuard([&sender] { opsim::g_senders.removeOne(sender); });
    Notifier never;
    co_return co_await never.wait();
}

Task<> volumes::receiveDirectory(int, QString directory, bool, bool isImage)
{
    using namespace opsim;
    const QString volume = directory.section(u'@', 0, 0).section(u'/', -1);
    for (const bool isHalf : {true, false}) {
        co_await sleepBetween(10, 750);
        QD_CO_TRY_ASSIGN(files, filesFromSender(volume));
        if (!isImage)
            QD_CO_TRY(control::checkFreeSpace(directory, 0));
        QD_CO_TRY(copyTree(directory, isHalf ? firstHalfOf(*files) : *files));
        if (isHalf ? !passesHalfway("rsync of " + volume)
                   : !world().noteEffect(currentProcess(), "received " + volume))
            co_return fail(code::io, "rsync lost its connection");
    }
    co_await sleepBetween(10, 500);
    co_return {};
}

/// The product's version reads the kernel's change times.
Task<QList<api::VolumeOutcome>>
backup::saveInstant(operations::Context context, QList<VolumeToSave> sources)
{
    QList<api::VolumeOutcome> outcomes;
    for (const VolumeToSave &source : std::as_const(sources)) {
        const Repository::Source options;
        const auto saved = co_await saveDirectory(context, source, options);
        outcomes.append(outcomeOf(saved));
    }
    co_return outcomes;
}

} // namespace qd
