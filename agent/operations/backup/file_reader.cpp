// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/file_reader.h"

#include "agent/cluster/control/progress_stream.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/engine/saved_files.h"
#include "agent/operations/backup/engine/volume_source.h"
#include "agent/operations/core/confined_caller.h"
#include "shared/base/invalid.h"
#include "shared/os/files.h"

#include <QSocketNotifier>

namespace qd::backup {
namespace {

/// Each runs restic, which holds a repository's index in memory.
constexpr qsizetype kMaxReaders = 4;

/// Starts a restic command that writes to the given descriptor.
using Producer = std::function<Task<>(int output)>;

/// The output of a command, at the pace of its reader. Destroying it ends the command.
class CommandOutput {
public:
    Result<void> start(const Producer &produce)
    {
        int ends[2];
        if (pipe2(ends, O_CLOEXEC) != 0)
            return errnoFailure("cannot create a pipe");
        m_reader = FileDescriptor(ends[0]);
        m_writer = FileDescriptor(ends[1]);
        if (fcntl(m_reader.get(), F_SETFL, O_NONBLOCK) != 0)
            return errnoFailure("cannot create a pipe");
        produce(m_writer.get()).spawn(&m_owner, [this](const Result<void> &outcome) {
            m_outcome = outcome;
            m_writer.reset(); // makes the pipe readable
        });
        return {};
    }

    /// Empty at the end, if the command has succeeded.
    Task<QByteArray> next()
    {
        for (;;) {
            const QScopedPointer<QSocketNotifier, QScopedPointerDeleteLater> notifier(
                new QSocketNotifier(m_reader.get(), QSocketNotifier::Read));
            const auto disable = qScopeGuard([&notifier] { notifier->setEnabled(false); });
            auto readable = fromCallback<void>([&notifier](const auto &done) {
                QObject::connect(
                    notifier.get(), &QSocketNotifier::activated, [done] { done(Result<void>()); });
            });
            QD_CO_TRY(co_await readable);
            if (const QByteArray bytes = readUpTo(m_reader.get(), api::kJsonLineChunkBytes);
                !bytes.isEmpty())
                co_return bytes;
            if (m_outcome)
                co_return m_outcome->map([] { return QByteArray(); });
        }
    }

private:
    FileDescriptor m_reader;
    FileDescriptor m_writer;
    std::optional<Result<void>> m_outcome;
    QObject m_owner;
};

/// One path in the snapshot of a volume.
struct Selection {
    Repository repository;
    VolumeSource source;
    QString path;

    QString root() const { return u'/' + source.volume.data.directory; }
    QString inSnapshot() const { return path.isEmpty() ? root() : root() + u'/' + path; }
    Error notFound() const
    {
        return {
            code::notFound, "The backup " + source.manifest.id + " has no " + path + " in " +
                                source.volume.claim + "; symbolic links are not followed"};
    }
};

/// An operator can read the volumes that exist, so it may read their past, as app.restore allows.
Result<void> checkOperatorMayRead(const Job &job, const VolumeSource &source, const QString &series)
{
    const QString ns = source.volume.claim.section(u'/', 0, 0);
    if (source.manifest.series == series &&
        !operations::predatesNamespace(job.objects(), ns, source.manifest.createdMs))
        return {};
    return fail(
        code::denied, "Only an admin can read a backup of another cluster or a deleted namespace");
}

Task<api::BackupFileLine> listVolumes(control::ProgressStream *stream, Manifest manifest)
{
    for (const SavedVolume &volume : std::as_const(manifest.volumes)) {
        const api::BackupFileLine line{
            .file = api::BackupFile{volume.claim, "volume", volume.data.sizeBytes}};
        QD_CO_TRY(co_await stream->send(api::toJsonLine(line)));
    }
    co_return api::BackupFileLine{.backup = manifest.id};
}

/// Returns the selected entry itself. With a `stream`, it also sends the listing there.
Task<api::BackupFile> listSelection(Selection what, bool recursive, control::ProgressStream *stream)
{
    CommandOutput output;
    QD_CO_TRY(output.start(std::bind_front(
        &Repository::listFiles, &what.repository, what.source.volume.data.snapshot,
        what.inSnapshot(), recursive)));
    api::JsonLineReader reader;
    std::optional<api::BackupFile> selected;
    while (stream || !selected) {
        QD_CO_TRY_ASSIGN(bytes, co_await output.next());
        if (bytes->isEmpty())
            break;
        QD_CO_TRY_ASSIGN(lines, reader.feed(*bytes));
        QByteArray listing;
        for (const QCborMap &line : *lines) {
            const auto file = parseSavedFile(line, what.root());
            const bool isSelected = file && file->path == what.path;
            if (isSelected)
                selected = file;
            if (file && !(isSelected && file->type == u"dir"))
                listing += api::toJsonLine(api::BackupFileLine{file});
        }
        if (stream)
            QD_CO_TRY(co_await stream->send(listing));
    }
    if (!selected)
        co_return fail(what.notFound());
    co_return *selected;
}

Task<> sendSelection(Selection what, control::ProgressStream *stream)
{
    QD_CO_TRY_ASSIGN(file, co_await listSelection(what, false, nullptr));
    api::BackupFileLine line{*file};
    if (file->type == u"dir")
        line.stripComponents = int(what.inSnapshot().count(u'/'));
    else if (file->type != u"file")
        co_return invalid(
            what.path + " is a " + file->type + ", not a file or a directory" +
            (file->type == u"symlink" ? "; get the directory that has it" : ""));
    QD_CO_TRY(co_await stream->send(api::toJsonLine(line)));
    CommandOutput output;
    QD_CO_TRY(output.start(std::bind_front(
        &Repository::dump, &what.repository, what.source.volume.data.snapshot, what.inSnapshot())));
    for (;;) {
        QD_CO_TRY_ASSIGN(bytes, co_await output.next());
        if (bytes->isEmpty())
            co_return {};
        line = {.data = *bytes};
        QD_CO_TRY(co_await stream->send(api::toJsonLine(line)));
    }
}

Task<api::BackupFileLine> respondWithFiles(
    Job job, api::BackupPath request, bool isAdmin, bool readsData, control::ProgressStream *stream)
{
    QD_CO_TRY_ASSIGN(path, cleanVolumePath(request.path));
    QD_CO_TRY(require(
        !request.name.isEmpty() || (!readsData && path->isEmpty()),
        "Name a volume, as NAMESPACE/CLAIM"));
    // Not openTarget(): only the holder of the lock may update the rows.
    QD_CO_TRY_ASSIGN(target, co_await job.catalog.target());
    Repository cluster = job.repositoryAt(*target);
    const auto contents = co_await cluster.list();
    if (!contents)
        co_return fail(contents.error().during("Cannot open " + target->target));
    if (request.name.isEmpty()) {
        // An application's backup is never the default of a restore, but it has files too.
        const QList<Manifest> &all = contents->backups;
        const bool hasOnlyPartial = request.id.isEmpty() && !all.isEmpty() &&
                                    std::ranges::all_of(all, &Manifest::isPartial);
        QD_CO_TRY_ASSIGN(
            manifest, chooseBackup(*contents, hasOnlyPartial ? all.last().id : request.id));
        co_return co_await listVolumes(stream, *manifest);
    }
    QD_CO_TRY(co_await job.context.kubernetes.cache.sync());
    QD_CO_TRY_ASSIGN(state, job.catalog.state());
    QD_CO_TRY_ASSIGN(
        source,
        chooseVolumeSource(*contents, state->series, QStringList(request.name), request.id));
    if (!isAdmin)
        QD_CO_TRY(checkOperatorMayRead(job, *source, state->series));
    QD_CO_TRY_ASSIGN(own, co_await cluster.ofVolume(source->volume.name));
    const Selection what{*own, *source, *path};
    if (readsData)
        QD_CO_TRY(co_await sendSelection(what, stream));
    else
        QD_CO_TRY(co_await listSelection(what, request.recursive, stream));
    co_return api::BackupFileLine{.backup = source->manifest.id};
}

} // namespace

FileReader::FileReader(Job job)
    : m_job(std::move(job))
{
    rpc::Methods &methods = m_job.context.agent.methods;
    rpc::serve(methods, api::kBackupFiles, [this](const Call &call) { start(call, false); });
    rpc::serve(methods, api::kBackupReadFile, [this](const Call &call) { start(call, true); });
}

void FileReader::start(const Call &call, bool readsData)
{
    if (m_streams.children().size() >= kMaxReaders)
        return call.reply(fail(code::limit, "This node is already reading 4 backups; try later"));
    auto raw = call.raw()->stream();
    if (!raw)
        return;
    auto *const stream = new control::ProgressStream(std::move(raw), &m_streams);
    const bool isAdmin = call.caller().role == security::Role::Admin;
    stream->run(respondWithFiles(m_job, call.request(), isAdmin, readsData, stream));
}

} // namespace qd::backup
