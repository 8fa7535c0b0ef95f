// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/protocol/api/methods/images.h"

#include <QJsonObject>
#include <QMap>

namespace qd::images {

using ProgressHandler = std::function<void(const api::ImageProgress &)>;

enum class PullPolicy { Missing, Always, Never };

/// The keys and "auth" values (USER:PASSWORD in Base64) of the "auths" of Docker's config.json. A
/// key may occur more than once.
using RegistryAuths = QList<std::pair<QString, QString>>;

struct UnpackedImage {
    QString digest; ///< of the image's configuration
    /// Shared and read-only: the lower directory of an overlay or, if it is named `layers`, the
    /// list of them (see layer_stack.h). Its owner and mode are those of the image's root.
    QString rootDirectory;
    QJsonObject config; ///< the "config" object of the OCI image configuration
};

/// The images of the native runtime.
class NativeImages {
public:
    virtual ~NativeImages() = default;
    /// Pulls and unpacks the image as needed. The image is not collected in the minute after this
    /// returns, so that the caller can report it through the usage function.
    virtual Task<UnpackedImage> prepare(QString name, PullPolicy policy) = 0;
    /// `usage` gives the number of containers for each digest. An image in use is never removed.
    virtual void setUsage(std::function<QMap<QString, int>()> usage) = 0;
    /// Call this when the result of the usage function has changed.
    virtual void usageChanged() = 0;
};

inline const QString kRktRuntime = QStringLiteral("rkt");

/// The App Container images in rkt's store.
class RktImages {
public:
    virtual ~RktImages() = default;
    /// Rows with distinct names, without `id`, `node` and `nodeName`.
    virtual QList<Image> images() const = 0;
    virtual Task<> removeImage(QString imageName) = 0;
    virtual void onImagesChanged(QObject *receiver, std::function<void()> handler) = 0;
};

/// The images of this node's Docker engine.
class DockerImages : public QObject {
    Q_OBJECT
public:
    /// Whether the daemon runs. Only pull() starts it.
    virtual bool isRunning() const = 0;
    /// One row for each tag, without `id`, `node`, `nodeName` and `imported`.
    virtual QList<Image> images() const = 0;
    virtual Task<> pull(QString name, ProgressHandler progress) = 0;
    /// Loads a file in the format of `docker save`.
    virtual Task<> load(QString archivePath) = 0;
    virtual Task<> remove(QString name) = 0;

Q_SIGNALS:
    /// isRunning() or images() has changed.
    void changed();
};

} // namespace qd::images
