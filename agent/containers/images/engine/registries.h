// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/reference.h"

#include <QJsonObject>
#include <QMap>

/// Where a pull goes, with which credentials, and when it is tried again.
namespace qd::images {

struct PullSource {
    Reference reference;
    bool isInsecure = false;

    bool operator==(const PullSource &) const = default;
};

/// The mirrors and then the registry that skopeo tries, given the texts of registries.conf and its
/// drop-ins in their order. code::unsupported if a setting may apply that this does not interpret.
Result<QList<PullSource>> pullSources(const QByteArrayList &settings, const Reference &reference);

/// The distinct values of the entries of pull secrets that the kubelet tries for this image, in its
/// order: specific keys first. Each label of a key's host is a glob, the port must be equal, and
/// the path is a prefix.
QStringList
matchingSecrets(const QList<std::pair<QString, QString>> &secrets, const Reference &reference);
/// The "auth" value that skopeo takes from an auth.json or Docker's config.json. May be empty.
QString authInFile(const QJsonObject &file, const Reference &reference);

/// The parameters of a WWW-Authenticate header by lowercase name, and its scheme under "".
QMap<QString, QString> parseChallenge(const QByteArray &header);

/// Whether skopeo's message is about a fault that may be over in a few seconds.
bool isTransientFailure(const QString &message);

} // namespace qd::images
