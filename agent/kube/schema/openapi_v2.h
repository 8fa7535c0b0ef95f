// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QJsonObject>

/// What is special to OpenAPI v2. Internal to this module.
namespace qd::kube::schema {

/// Leaves out what v2 cannot express, so that a client accepts every object that the server does.
/// Clients parse all definitions at once, so keywords of an unexpected type are left out too.
/// `resourceFields` are added to embedded resources.
QJsonObject toV2Schema(const QJsonObject &structural, const QJsonObject &resourceFields);

/// The protobuf encoding, as the messages of the package openapi.v2 in github.com/google/gnostic.
/// The first two give one entry of the lists that the last one takes.
QByteArray protobufPath(const QString &path, const QJsonObject &item);
QByteArray protobufDefinition(const QString &name, const QJsonObject &schema);
QByteArray
protobufDocument(const QJsonObject &info, const QByteArray &paths, const QByteArray &definitions);

} // namespace qd::kube::schema
