// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_transfers/project.h"
#include "console/client/app_transfers/upload_plan.h"

/// Lets a plan name the files that an upload will change. Reading the ledger takes a pod, and a
/// plan writes nothing. So each upload leaves an abstract of the ledger, the *manifest*, on the
/// claim. It only informs the user: the ledger decides what is sent. Pure.
namespace qd::project {

inline constexpr const char *kManifestAnnotation = "quarterdeck/upload-manifest";

struct Manifest {
    /// One file, one directory without its contents, or all contents of a directory.
    struct Item {
        qint64 files = 0;
        quint32 fingerprint = 0;

        bool operator==(const Item &) const = default;
    };

    QString claimUid = {}; ///< a restore may copy the annotation to a claim with other data
    QString mark = {};     ///< its kube::kUploadedMark, which a restore clears alone
    /// By path. One that ends with a slash stands for the contents of a directory that is too
    /// large.
    std::map<std::string, Item> items = {};

    static Manifest of(const Ledger &ledger, const RemoteFiles &remote, const LocalFiles &local);
    /// None if the text is missing, damaged or from a newer release.
    static std::optional<Manifest> decode(const QString &text);
    QString encode() const;
};

/// What an upload of `local` may change. Without a manifest, that is every file.
QList<FileChange> describeUpload(const LocalFiles &local, const std::optional<Manifest> &manifest);
/// Lists the paths, or if they are many, their directories and the number of files in each.
QString namePaths(const std::vector<std::string> &paths);

} // namespace qd::project
