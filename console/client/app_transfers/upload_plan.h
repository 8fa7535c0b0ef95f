// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/formats/tree/tree.h"

#include <QStringList>
#include <map>

/// Decides what an upload sends. All maps are by the path in the claim, such as "./project/data/a".
namespace qd::project {

inline constexpr size_t kMaxUploadEntries = 2'000'000;
inline constexpr qsizetype kMaxLedgerBytes = 512 << 20;

struct LocalFile : tree::Entry {
    std::string root = {}; ///< the path of its mount's source
    bool isWritable = true;
    QByteArray hash = {}; ///< of a small file, to recognize it in another checkout
};

/// What uploads have put at one path. A file with another stamp is the application's.
struct Uploaded {
    tree::Stamp stamp = {};
    tree::Stamp pending = {}; ///< of a file that may have arrived
    tree::Access access = {};
    QByteArray hash = {};

    bool operator==(const Uploaded &) const = default;
};

using LocalFiles = std::map<std::string, LocalFile>;
using RemoteFiles = std::map<std::string, tree::Header>;
using Ledger = std::map<std::string, Uploaded>;

struct UploadPlan {
    Ledger before; ///< stored before the entries are sent
    Ledger after;
    std::vector<tree::Entry> entries = {};
    QStringList warnings = {};
};

/// Fails if a file has changed both here and in the cluster.
Result<UploadPlan> planUpload(const LocalFiles &local, const RemoteFiles &remote, Ledger ledger);
/// The disk space that the receiver needs. A replaced file frees none, because it is kept.
qint64 roomFor(const std::vector<tree::Entry> &entries);
/// As in the Compose file.
QString shownPath(const std::string &path);
/// Whether a path that is missing here was in a directory that the project only reads.
bool isDeletable(const LocalFiles &local, const std::string &path);

QByteArray encodeLedger(const Ledger &ledger);
Result<Ledger> decodeLedger(const QByteArray &bytes);

} // namespace qd::project
