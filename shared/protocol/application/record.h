// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/definition.h"
#include "shared/protocol/application/revisions.h"

/// A definition as a part of a revision. docs/reference/formats.md has the format. Pure.
namespace qd::definition {

/// Writes it to `application.input`. The application's objects must not change afterwards.
/// Returns warnings.
QStringList storeIn(deploy::Application &application, Definition definition);
/// Whether it has one, and no client of an earlier release has changed the objects since.
bool hasDefinition(const deploy::Application &application);
/// Whether, in addition, its client has known all parts of a definition.
bool isCompleteRecord(const deploy::Application &application);
/// That of the first revision. The older ones that follow supply what an earlier client has
/// dropped.
Result<Definition> definitionIn(const QList<deploy::Revision> &history);
/// The newest revision that was made from the source, and from which the first one descends.
const deploy::Application &originalOf(const QList<deploy::Revision> &history);
/// Derives a definition that renders the first revision's objects from what earlier releases
/// stored.
Result<Definition> migrate(const QList<deploy::Revision> &history);

template <class T>
Result<T> fromJson(const QJsonObject &json)
{
    return api::fromCbor<T>(QCborMap::fromJsonObject(json));
}

} // namespace qd::definition
