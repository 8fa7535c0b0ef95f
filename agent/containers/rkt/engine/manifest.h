// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/engine/errors.h"
#include "shared/base/string_utils.h"
#include "shared/protocol/api/wire.h"

#include <QJsonValue>

template <>
struct qd::api::Wire<QJsonValue> {
    static QCborValue encode(const QJsonValue &value) { return QCborValue::fromJsonValue(value); }
    static Result<void> decode(QJsonValue &value, const QCborValue &from, const QString &)
    {
        value = from.toJsonValue();
        return {};
    }
    static Schema schema() { return {}; }
};

/// The image and pod manifests of the App Container specification. Members have their JSON names.
namespace qd::appc {

inline const QString kSpecVersion = QStringLiteral("0.7.1");
inline constexpr qsizetype kMaxIdentifierLength = 255;
inline constexpr qsizetype kMaxApps = 64;

struct NameValue {
    QString name;
    QString value;
    QD_FIELDS(name, value)
};
using NameValues = QList<NameValue>;

struct Isolator {
    QString name;
    QJsonValue value;
    QD_FIELDS(name, value)
};

struct EventHandler {
    QString name;
    QStringList exec;
    QD_FIELDS(name, exec)
};

struct MountPoint {
    QString name;
    QString path;
    bool readOnly = false;
    QD_FIELDS(name, path, readOnly)
};

struct Port {
    QString name;
    QString protocol;
    int port = 0;
    int count = 1;
    bool socketActivated = false;
    QD_FIELDS(name, protocol, port, count, socketActivated)
};

struct App {
    QStringList exec;
    QString user;
    QString group;
    QList<qint64> supplementaryGIDs;
    QList<EventHandler> eventHandlers;
    QString workingDirectory;
    NameValues environment;
    QList<Isolator> isolators;
    QList<MountPoint> mountPoints;
    QList<Port> ports;
    QMap<QString, QString> userLabels;
    QMap<QString, QString> userAnnotations;
    QD_FIELDS(
        exec, user, group, supplementaryGIDs, eventHandlers, workingDirectory, environment,
        isolators, mountPoints, ports, userLabels, userAnnotations)
};

/// Also what a user asks for by name.
struct Dependency {
    QString imageName;
    QString imageID;
    NameValues labels;
    qint64 size = 0;
    QD_FIELDS(imageName, imageID, labels, size)
};

struct ImageManifest {
    QString acKind;
    QString acVersion;
    QString name;
    NameValues labels;
    std::optional<App> app;
    QList<Dependency> dependencies;
    QStringList pathWhitelist;
    NameValues annotations;
    QD_FIELDS(acKind, acVersion, name, labels, app, dependencies, pathWhitelist, annotations)
};

struct Volume {
    QString name;
    QString kind;
    QString source;
    std::optional<bool> readOnly;
    QString mode;
    int uid = 0;
    int gid = 0;
    QD_FIELDS(name, kind, source, readOnly, mode, uid, gid)
};

struct AppMount {
    QString volume;
    QString path;
    QString mountPoint; ///< instead of `path`, before version 0.7.1
    QD_FIELDS(volume, path, mountPoint)
};

struct AppImage {
    QString id;
    QString name;
    NameValues labels;
    QD_FIELDS(id, name, labels)
};

struct PodApp {
    QString name;
    AppImage image;
    std::optional<App> app; ///< replaces the image's
    bool readOnlyRootFS = false;
    QList<AppMount> mounts;
    NameValues annotations;
    QD_FIELDS(name, image, app, readOnlyRootFS, mounts, annotations)
};

struct ExposedPort {
    QString name;
    int hostPort = 0;
    QString hostIP;
    QD_FIELDS(name, hostPort, hostIP)
};

struct PodManifest {
    QString acKind;
    QString acVersion;
    QList<PodApp> apps;
    QList<Volume> volumes;
    QList<Isolator> isolators;
    NameValues annotations;
    QList<ExposedPort> ports;
    QMap<QString, QString> userLabels;
    QMap<QString, QString> userAnnotations;
    QD_FIELDS(
        acKind, acVersion, apps, volumes, isolators, annotations, ports, userLabels,
        userAnnotations)
};

/// Both validate the manifest, and append a warning for each field that they do not know.
Result<ImageManifest> parseImageManifest(const QByteArray &text, QStringList *warnings = nullptr);
Result<PodManifest> parsePodManifest(const QByteArray &text, QStringList *warnings = nullptr);
Result<void> checkPodManifest(const PodManifest &pod);
/// Compact JSON without the empty optional fields.
QByteArray manifestJson(const QCborMap &manifest);

/// Lower-case words joined by one of "-._~/". It is safe as a relative path.
bool isIdentifier(const QString &text);
/// Lower-case words joined by "-".
bool isAcName(const QString &text);
QString toAcName(const QString &text);

QString valueOf(const NameValues &list, const QString &name, const QString &fallback = {});
void setValue(NameValues &list, const QString &name, const QString &value);

/// NAME[:VERSION][,LABEL=VALUE]...
Result<Dependency> parseImageName(const QString &text);
/// NAME:VERSION, or only the name if there is no version.
QString versionedName(const QString &name, const NameValues &labels);
/// This machine's value of the label "arch".
QString hostArchitecture();
/// Fails unless the image has the labels, and suits this machine where they name no other. The
/// version "latest" matches any.
Result<void> checkLabels(const ImageManifest &image, const NameValues &wanted);

} // namespace qd::appc
