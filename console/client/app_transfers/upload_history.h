// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_transfers/file_tool.h"
#include "console/client/app_transfers/upload_plan.h"
#include "shared/protocol/uploads/history.h"

#include <set>

/// The records that uploads keep in the project's claim, which the tool has at /claim.
namespace qd::project {

inline const QStringList kWriteClaim{"/claim", ".", "upload"};

/// The mounts of a tool's pod whose volume "0" is the claim.
QJsonArray claimMounts();
Task<RemoteFiles> listClaim(FileTool tool, std::function<bool(const std::string &path)> isWanted);
/// None if there is no such file.
Task<std::optional<QByteArray>> readClaimFile(FileTool tool, QString path, qsizetype maxBytes);
Task<> writeClaimFile(FileTool tool, QString path, QByteArray bytes);

struct ServiceFiles {
    QString service;
    QString from, to;  ///< its checksum before and after the deployment; either may be empty
    QStringList roots; ///< the paths of its mounts
    uploads::History history;
    std::set<std::string> tracked;
};

QList<ServiceFiles> servicesWithHistory(const compose::Project &project, const deploy::Plan &plan);
Task<> loadHistory(FileTool tool, ServiceFiles *service);
/// A file that the node has put back is an uploaded one, and not the application's. Pure.
void noteRollbacks(Ledger &ledger, const uploads::History &history, const RemoteFiles &remote);
/// The planned changes of regular files in the service's mounts that are small enough. Pure.
std::vector<tree::Entry>
configurationEntries(const ServiceFiles &service, const UploadPlan &plan, const LocalFiles &local);
/// Before the entries are sent: stores what they replace.
Task<> recordUpload(
    FileTool tool, ServiceFiles service, std::vector<tree::Entry> entries,
    const RemoteFiles *remote);

} // namespace qd::project
