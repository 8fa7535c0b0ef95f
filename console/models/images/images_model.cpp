// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/images/images_model.h"

#include "console/client/session/calls.h"
#include "shared/async/while_alive.h"
#include "shared/os/home_directory.h"

#include <QDir>
#include <QFileInfo>

namespace qd::models {
namespace {

QVariantMap
transferEntry(int id, const QString &title, const api::ImageProgress &progress, Tone::Value tone)
{
    return {
        {"id", id},
        {"title", title},
        {"message", progress.message},
        {"doneBytes", progress.doneBytes},
        {"totalBytes", progress.totalBytes},
        {"tone", int(tone)},
        {"finished", tone != Tone::Busy}};
}

QString transferTitle(const QString &name, const QString &node, const QString &runtime)
{
    return ImagesModel::tr("%1 to %2 (%3)").arg(name, node, runtime);
}

} // namespace

ImagesModel::ImagesModel(QObject *parent)
    : ClusterViewModel(parent)
{
    addTable(m_table, api::kImages.name);
    connect(&m_table, &LiveTable::applied, this, &ImagesModel::transfersChanged);
}

QFuture<Result<QStringList>> ImagesModel::fetchWarnings()
{
    return session::mapResult(
        session::call(*client(), api::kImageList), &api::ClusterListing<Image>::warnings);
}

void ImagesModel::reset()
{
    m_transfers.clear();
    Q_EMIT transfersChanged();
}

QVariantList ImagesModel::transfers() const
{
    QVariantList entries;
    for (const auto &[id, transfer] : m_transfers)
        entries.append(transferEntry(id, transfer.title, transfer.progress, transfer.tone));
    m_table.forEach([&](const Image &row) {
        if (row.state == Image::State::Ready || m_table.isLastKnown(row) || isOwnPull(row))
            return;
        entries.append(transferEntry(
            0, transferTitle(row.name, nodeLabel(row), row.runtime),
            {row.message, row.doneBytes, row.totalBytes, {}, {}}, m_table.shownTone(row)));
    });
    return entries;
}

bool ImagesModel::isOwnPull(const Image &row) const
{
    return std::any_of(m_transfers.begin(), m_transfers.end(), [&row](const auto &entry) {
        const api::ImagePull &pull = entry.second.pull;
        return pull.node == row.node && pull.runtime == row.runtime &&
               (row.name == pull.name || row.name == pull.name + ":latest");
    });
}

void ImagesModel::pull(const QString &name, const QString &node, const QString &runtime)
{
    if (client() == nullptr)
        return;
    Transfer transfer;
    transfer.title = transferTitle(name, session()->nodes()->nameOfNode(node), runtime);
    transfer.failureTitle = tr("Cannot pull %1").arg(name);
    transfer.pull = {name, node, runtime};
    transfer.stream = std::make_unique<session::ImageTransfer>(*client(), transfer.pull);
    track(std::move(transfer));
}

QString ImagesModel::importFile(const QString &path, const QString &name)
{
    if (client() == nullptr)
        return tr("Not connected to a cluster.");
    const QString file = expandHome(path);
    auto stream = session::ImageTransfer::importFile(*client(), file, name);
    if (!stream)
        return stream.error().text();
    const QString fileName = QFileInfo(file).fileName();
    Transfer transfer;
    transfer.title = tr("%1 to all nodes").arg(fileName);
    transfer.failureTitle = tr("Cannot import %1").arg(fileName);
    transfer.stream = std::move(*stream);
    track(std::move(transfer));
    return {};
}

void ImagesModel::track(Transfer transfer)
{
    // A new attempt replaces the report of the previous one.
    std::erase_if(m_transfers, [&transfer](const auto &entry) {
        return !entry.second.stream && entry.second.title == transfer.title;
    });
    const int id = ++m_lastId;
    const session::ImageTransfer *const stream = transfer.stream.get();
    transfer.progress.message = tr("Starting");
    m_transfers.emplace(id, std::move(transfer));
    connect(
        stream, &session::ImageTransfer::progress, this,
        [this, id](const api::ImageProgress &progress) {
            m_transfers.at(id).progress = progress;
            Q_EMIT transfersChanged();
        });
    connect(
        stream, &session::ImageTransfer::finished, this,
        [this, id](const Result<api::ImageProgress> &result) { finish(id, result); });
    Q_EMIT transfersChanged();
}

void ImagesModel::finish(int id, const Result<api::ImageProgress> &result)
{
    Transfer &transfer = m_transfers.at(id);
    transfer.stream.reset();
    if (!result) {
        transfer.tone = Tone::Bad;
        transfer.progress.message = result.error().text();
        if (!isActive())
            Q_EMIT failed(transfer.failureTitle, transfer.progress.message);
    } else {
        const QString names = result->names.join(", ");
        const QString outcome = transfer.pull.name.isEmpty() ? tr("Imported %1").arg(names)
                                                             : tr("Pulled %1").arg(names);
        if (result->warnings.isEmpty()) {
            m_transfers.erase(id);
            Q_EMIT done(outcome);
        } else {
            transfer.tone = Tone::Warn;
            transfer.progress.message = (QStringList{outcome} + result->warnings).join(u'\n');
        }
    }
    Q_EMIT transfersChanged();
}

void ImagesModel::dismiss(int id)
{
    m_transfers.erase(id);
    Q_EMIT transfersChanged();
}

void ImagesModel::remove(const QString &name, const QString &node, const QString &runtime)
{
    if (client() == nullptr)
        return;
    reportRemoval(
        session::call(
            *client(), api::kImageRemove, {name, node, runtime},
            {session::kWorkloadDeadlineMs, {}}),
        tr("Cannot remove %1").arg(name));
}

void ImagesModel::prune()
{
    if (client() == nullptr)
        return;
    reportRemoval(
        session::call(*client(), api::kImagePrune, {}, {session::kWorkloadDeadlineMs, {}}),
        tr("Cannot prune the images"));
}

void ImagesModel::reportRemoval(
    QFuture<Result<api::ClusterListing<Image>>> reply, const QString &failure)
{
    reply.then(
        whileAlive(calls(), [this, failure](const Result<api::ClusterListing<Image>> &removed) {
            if (!removed) {
                Q_EMIT failed(failure, removed.error().text());
                return;
            }
            QStringList names;
            for (const Image &image : removed->items)
                names.append(image.name);
            names.removeDuplicates();
            const QString outcome = names.isEmpty() ? tr("No images were removed")
                                                    : tr("Removed %1").arg(names.join(", "));
            if (removed->warnings.isEmpty())
                Q_EMIT done(outcome);
            else
                Q_EMIT failed(
                    tr("%1 on some nodes").arg(failure),
                    (removed->warnings + QStringList{outcome}).join(u'\n'));
        }));
}

} // namespace qd::models
