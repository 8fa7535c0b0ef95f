// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/loose_layer.h"
#include "shared/base/layer_stack.h"
#include "shared/base/user_namespace.h"

#include <QFile>
#include <array>
#include <sys/xattr.h>

namespace qd::images {
namespace {

using FileStatus = struct stat;

/// The mode is 0 if the file does not exist.
Result<FileStatus> statusInLayer(const QByteArray &path)
{
    FileStatus status{};
    if (lstat(path.constData(), &status) != 0 && errno != ENOENT)
        return errnoFailure("cannot read a layer");
    return status;
}

Result<void> setDirectoryStatus(const QByteArray &path, const FileStatus &status)
{
    const std::array times{status.st_atim, status.st_mtim};
    if (lchown(path.constData(), status.st_uid, status.st_gid) != 0 ||
        chmod(path.constData(), status.st_mode & ALLPERMS) != 0 ||
        utimensat(AT_FDCWD, path.constData(), times.data(), AT_SYMLINK_NOFOLLOW) != 0)
        return errnoFailure("cannot change a directory");
    return {};
}

/// Visits a layer's directories, parents first. A path by itself names the file of the lower
/// layers, and is only used if its parent is a directory there, so no symbolic link is followed.
class LayerFitting {
public:
    explicit LayerFitting(const LooseLayer &layer)
        : m_own(QFile::encodeName(layer.directory) + '/')
    {
    }

    Result<void> fit(const QByteArray &path, const LooseLayer::Directory &directory)
    {
        const Lower parent = m_lower.value(parentInLayer(path), Lower::Merged);
        QD_TRY_ASSIGN(below, parent == Lower::Merged ? statusInLayer(path) : FileStatus{});
        if (directory.isImplied) {
            // What it inherits would depend on the order of the entries.
            QD_TRY(needsUmociIf(parent == Lower::Hidden, "an opaque directory has an implied one"));
            QD_TRY(inherit(path, *below));
        }
        if (!S_ISDIR(below->st_mode)) {
            m_lower.insert(path, parent == Lower::Hidden ? Lower::Hidden : Lower::Absent);
            return {};
        }
        m_lower.insert(path, directory.isOpaque ? Lower::Hidden : Lower::Merged);
        return directory.isOpaque ? hideAll(path) : hide(path, directory.whiteouts);
    }

private:
    /// What the lower layers contribute to a directory.
    enum class Lower {
        Absent, ///< they have no such directory
        Merged,
        Hidden, ///< it or a parent is opaque
    };

    Result<void> inherit(const QByteArray &path, const FileStatus &below) const
    {
        if (path == kLayerRoot) { // umoci resets its owner and times
            FileStatus root{};
            root.st_mode = below.st_mode == 0 ? 0755 : below.st_mode;
            return setDirectoryStatus(m_own + path, root);
        }
        if (below.st_mode == 0) {
            QD_TRY_ASSIGN(parent, statusInLayer(m_own + parentInLayer(path)));
            return needsUmociIf(parent->st_mode & S_ISGID, "a directory inherits its group");
        }
        QD_TRY(needsUmociIf(!S_ISDIR(below.st_mode), "a path leads through a lower layer's file"));
        QD_TRY(needsUmociIf(
            llistxattr(path.constData(), nullptr, 0) != 0, "a directory inherits attributes"));
        return setDirectoryStatus(m_own + path, below);
    }

    Result<void> hideAll(const QByteArray &path) const
    {
        QD_TRY(needsUmociIf(path == kLayerRoot, "an overlay's root cannot be opaque"));
        const char *const name =
            isInUserNamespace() ? "user.overlay.opaque" : "trusted.overlay.opaque";
        if (lsetxattr((m_own + path).constData(), name, "y", 1, 0) != 0)
            return errnoFailure("cannot make a directory opaque");
        return {};
    }

    /// A whiteout never hides a file of its own layer.
    Result<void> hide(const QByteArray &directory, const QByteArrayList &names) const
    {
        if (names.isEmpty())
            return {};
        QD_TRY_ASSIGN(before, statusInLayer(m_own + directory));
        for (const QByteArray &name : names) {
            const QByteArray path = directory + '/' + name;
            QD_TRY_ASSIGN(below, statusInLayer(path));
            QD_TRY_ASSIGN(own, statusInLayer(m_own + path));
            QD_TRY(needsUmociIf(S_ISDIR(own->st_mode), "a directory has a whiteout"));
            if (below->st_mode != 0 && own->st_mode == 0 &&
                mknod((m_own + path).constData(), S_IFCHR, 0) != 0)
                return errnoFailure("cannot create a whiteout");
        }
        return setDirectoryStatus(m_own + directory, *before);
    }

    QByteArray m_own; ///< the prefix for the layer's own files
    QHash<QByteArray, Lower> m_lower;
};

/// Makes kLayerRoot show the lower layers to this thread. Without any, it does not exist.
Result<void> enterLowerLayers(const QString &scratch)
{
    const QByteArray directory = QFile::encodeName(scratch);
    std::string options = lowerLayersOption(directory.toStdString());
    if (options.empty()) {
        if (unshare(CLONE_FS) != 0 || chdir(directory.constData()) != 0)
            return errnoFailure("cannot enter " + scratch);
        return {};
    }
    // A read-only overlay needs two layers, so the empty mount point is the lowest.
    QD_TRY(makeSubdirectory(scratch + u'/' + QLatin1String(kLayerRoot)));
    options += ':' + kLayerRoot.toStdString() + overlayAttributeOption();
    if (!mountPrivateOverlay(directory.constData(), kLayerRoot.constData(), options.c_str()))
        return errnoFailure("cannot mount the lower layers");
    return {};
}

} // namespace

Result<void> fitLayer(const LooseLayer &layer, const QString &scratch)
{
    return onNewThread([&]() -> Result<void> {
        QD_TRY(enterLowerLayers(scratch));
        LayerFitting fitting(layer);
        for (const auto &[path, directory] : layer.directories)
            QD_TRY(fitting.fit(path, directory));
        return {};
    });
}

} // namespace qd::images
