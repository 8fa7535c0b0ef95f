// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/files.h"

#include <QThread>
#include <map>
#include <mutex>

/// A loose layer has been extracted without the layers below it, so that all layers of an image can
/// be extracted at once. Fitting it onto those layers gives the same files as umoci would.
///
/// Both steps fail whenever they cannot guarantee that. The caller then deletes the result, and
/// uses verifyCopiedImage() and umoci, which alone decide whether a layer is refused.
namespace qd::images {

struct LooseLayer {
    struct Directory {
        bool isImplied = false; ///< it has no entry of its own
        bool isOpaque = false;
        QByteArrayList whiteouts = {}; ///< the names to hide
    };

    QString blobFile;
    Blob blob;
    QString directory; ///< absolute; has the files in `fs`. Empty if there are none.
    bool isZstd = false;
    QString diffId = {};
    UnpackBudget content{kMaxUnpackedBytes};
    qint64 streamBytes = 0;
    /// By path: "fs", "fs/etc" and so on. A parent sorts before its children.
    std::map<QByteArray, Directory> directories = {};
};

/// By their position in an image.
using LooseLayers = QMap<qsizetype, LooseLayer>;

/// The limits that the threads of one image share.
struct SharedBudget {
    std::mutex mutex;
    UnpackBudget content{0};
    std::atomic<qint64> nameBytes = 0; ///< of the directories and whiteouts, which stay in memory
};

inline const QByteArray kLayerRoot = QByteArrayLiteral("fs");

/// Empty for kLayerRoot.
inline QByteArray parentInLayer(const QByteArray &path)
{
    return path.first(std::max<qsizetype>(path.lastIndexOf('/'), 0));
}

inline Result<void> needsUmociIf(bool condition, const char *cause)
{
    return condition ? fail(code::unsupported, QLatin1String(cause)) : Result<void>();
}

/// For work that changes its thread for good, as unshare() does. Blocks.
inline Result<void> onNewThread(const std::function<Result<void>()> &work)
{
    Result<void> result = fail(code::io, "cannot start a thread");
    const std::unique_ptr<QThread> thread(QThread::create([&] { result = work(); }));
    thread->start();
    thread->wait();
    return result;
}

/// Extracts a blob, whose digest skopeo has checked, into the new `directory`. Fills in the other
/// fields; the caller compares `diffId` with the image's. Blocks.
Result<LooseLayer>
extractLayer(LooseLayer layer, SharedBudget &budget, const CancelFlag &cancelled);

/// Applies the whiteouts, and gives implied directories the attributes that they have in the layers
/// of `scratch` (see layer_stack.h). Blocks.
Result<void> fitLayer(const LooseLayer &layer, const QString &scratch);

} // namespace qd::images
