// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/service/runtime.h"
#include "shared/protocol/api/methods/images.h"

#include <QHash>
#include <QJsonArray>
#include <QJsonObject>

/// The formats of the Docker Engine API. Pure.
namespace qd::docker {

inline constexpr qsizetype kMaxResponseBytes = 16 * 1024 * 1024;
inline constexpr qsizetype kMaxLineBytes = 1024 * 1024;

/// An object or an array.
Result<QJsonValue> parseJson(const QByteArray &text);

/// The error that a response with this status and body stands for.
Error responseError(int status, const QByteArray &body);
/// Fails if a line of a pull or a load reports an error.
Result<void> checkProgressLine(const QJsonObject &line);

/// Splits a stream of JSON objects, one to a line.
class LineDecoder {
public:
    Result<QList<QJsonObject>> feed(const QByteArray &bytes);

private:
    QByteArray m_partial;
};

/// Separates the standard output and error of a process that has no terminal. Frames are passed on
/// as they arrive, so their size needs no limit.
class FrameDecoder {
public:
    struct Chunk {
        QByteArray bytes;
        bool isStandardError = false;
    };
    Result<QList<Chunk>> feed(QByteArrayView bytes);
    bool isInsideFrame() const { return m_remaining > 0 || !m_header.isEmpty(); }

private:
    QByteArray m_header;
    qint64 m_remaining = 0;
    bool m_isStandardError = false;
};

/// Sums the progress of a pull over its layers.
class PullProgress {
public:
    api::ImageProgress add(const QJsonObject &line);

private:
    struct Layer {
        qint64 done = 0;
        qint64 total = 0;
    };
    QHash<QString, Layer> m_layers;
};

/// Without `unit`.
Container containerFromInspect(const QJsonObject &inspect);
QList<Image> imagesFromList(const QJsonArray &list);
containers::Counters countersFromStats(const QJsonObject &stats, qint64 nodeMemoryBytes);

/// The body of POST /containers/create.
Result<QJsonObject> createRequest(const api::ContainerRun &run);

/// Adds ":latest" to a name without a tag or digest, for which Docker would pull every tag.
QString withDefaultTag(const QString &image);
/// The value of X-Registry-Auth for an image, from the config.json that `docker login` writes.
/// Empty if it has no credentials for the image's registry.
QByteArray registryAuth(const QJsonObject &clientConfig, const QString &image);

} // namespace qd::docker
