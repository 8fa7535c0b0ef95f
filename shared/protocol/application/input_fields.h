// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/definition.h"

/// The Deploy dialog's fields, as a revision stores them beside the definition. Pure.
namespace qd::definition {

QJsonObject fieldsOf(const Definition &definition);
/// From domain and service, and the same fields in the list `domains`.
QList<Domain> domainsIn(const QJsonObject &fields);
QList<Login> loginsIn(const QJsonObject &fields);
QStringList profilesIn(const QJsonObject &fields);
/// Whether the variable can be shown as one line NAME=VALUE.
bool fitsInLine(const QString &name, const QString &value);
StringMap valuesOf(const QList<Variable> &variables);

} // namespace qd::definition
