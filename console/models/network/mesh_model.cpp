// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/network/mesh_model.h"

#include "console/client/api/enable_mesh.h"
#include "console/client/session/calls.h"
#include "console/models/network/reachability.h"

namespace qd::models {
namespace {

std::vector<Column<MeshLink>> meshLinkColumns()
{
    using Row = MeshLink;
    static constexpr auto isUp = [](const Row &row) {
        return !row.stale && row.path != Row::Path::Down;
    };
    return {
        {[](const Row &row) { return lastKnownIf(row.stale, meshPathText(row)); }},
        {nodeLabel<Row>},
        {[](const Row &row) { return row.peerName; }},
        {[](const Row &row) { return isUp(row) ? roundTripText(row.roundTripUs) : QString(); },
         compareBy<&Row::roundTripUs, Row>, false},
        {[](const Row &row) { return isUp(row) ? QString::number(row.mtu) : QString(); },
         compareBy<&Row::mtu, Row>, false},
        {[](const Row &row) {
            if (row.path == Row::Path::Relayed)
                return MeshLinkTable::tr("through %1").arg(row.relay);
            return row.path == Row::Path::Down ? row.message : row.endpoint;
        }}};
}

} // namespace

MeshLinkTable::MeshLinkTable(QObject *parent)
    : NodeRowTable(&MeshLink::id, QLatin1String("id"), meshLinkColumns(), parent)
{
    sortBy(From, false);
}

Tone::Value MeshLinkTable::toneOfRow(const MeshLink &row) const
{
    if (row.path == MeshLink::Path::Down)
        return Tone::Bad;
    return row.stale ? Tone::Neutral : Tone::Good;
}

MeshModel::MeshModel(QObject *parent)
    : ClusterViewModel(parent)
{
    addTable(m_links, api::kMeshLinks.name);
    connect(&m_links, &LiveTable::applied, this, &MeshModel::arrange);
}

QFuture<Result<QStringList>> MeshModel::fetchWarnings()
{
    return session::call(*client(), api::kMeshStatus)
        .then(
            [this, calls = QPointer(calls())](
                const Result<api::MeshStatus> &status) -> Result<QStringList> {
                if (!calls)
                    return QStringList();
                QD_TRY(status);
                m_members = status->members;
                m_canEnable = m_members.isEmpty() ||
                              std::ranges::any_of(m_members, [](const api::MeshMember &member) {
                                  return !member.formerAddress.isEmpty();
                              });
                arrange();
                return status->warnings;
            });
}

void MeshModel::reset()
{
    m_members.clear();
    m_canEnable = false;
    m_progress.clear();
    arrange();
}

void MeshModel::arrange()
{
    QList<MeshLink> links;
    m_links.forEach([&](MeshLink link) {
        link.stale = m_links.isLastKnown(link) || m_links.phase() != LiveTable::Ready;
        links.append(link);
    });
    m_map = arrangeSites(m_members, links);
    Q_EMIT changed();
}

void MeshModel::setProgress(const QString &step)
{
    m_progress = step;
    Q_EMIT changed();
}

void MeshModel::enable()
{
    if (client() == nullptr || !m_progress.isEmpty())
        return;
    setProgress(tr("Checking the nodes"));
    session::enableMesh(*client(), {}, std::bind_front(&MeshModel::setProgress, this))
        .spawn(calls(), [this](const Result<void> &enabled) {
            m_canEnable = !enabled;
            setProgress({});
            if (enabled)
                Q_EMIT done(tr("All nodes are on the mesh"));
            else
                Q_EMIT failed(tr("Cannot turn the mesh on"), enabled.error().text());
        });
}

} // namespace qd::models
