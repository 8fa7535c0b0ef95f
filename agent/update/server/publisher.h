// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/progress_stream.h"
#include "agent/update/disk/release_file.h"
#include "agent/update/server/release_files.h"

namespace qd::update::server {

struct PublishServices {
    StoredState &stored;
    ReleaseFiles &files;
    control::NodeLookup nodes;
    const Clock &clock;
    QStringList keyDirectories;
    /// Called on success. Returns the row for the last line.
    std::function<Release(const ReleaseRecord &)> published;
};

/// Checks what can be checked before the upload.
Result<void> checkPublish(const api::ReleasePublish &request);

/// Blocks. Checks the signature in the first delta::kPrefixBytes of a release or a delta.
Result<Manifest> verifyStartOfFile(const QByteArray &start, const QStringList &keyDirectories);

/// Publishes a staged file, if it has this SHA-256 hash.
Task<> publishDownload(
    PublishServices services, api::ReleasePublish request, std::shared_ptr<const QString> path,
    QString sha256);
/// One call of release.publish: receive, verify, copy to a second node, enter into the catalog.
Task<api::ReleaseProgress> publishRelease(
    PublishServices services, api::ReleasePublish request, control::ProgressStream *stream);
/// The file of such a release only names the version. With it, agents of any age copy, offer and
/// back up the release like any other.
Task<Release> publishPackage(PublishServices services, api::PackageRelease package);

} // namespace qd::update::server
