// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/definition.h"

/// A host's password, login and address lists end only by a command that names them. Pure.
///
///     served with a password --- the domain leaves the file ---> remembered
///              ^                                                     |
///              +------------------- the domain returns --------------+
///
/// An option that a command has ended is remembered too, with an empty value. Otherwise, going to
/// an earlier point could not tell it from one that the application has never had.
namespace qd::definition {

/// Those that are in effect and those that are remembered, by host.
QMap<QString, Restrictions> restrictionsOf(const Definition &definition);
/// Notes what has ceased to be in effect since `before`. It changes no domain.
void rememberRestrictions(Definition &definition, const Definition &before);
/// The same for a new change: a domain that returns first gets its restrictions. Returns warnings.
QStringList keepRestrictions(Definition &definition, const Definition &before);
/// Gives the definition today's restrictions, and those of `earlier` that today's has never ended.
/// Returns a sentence for each domain that this changes.
QStringList
mergeRestrictions(Definition &definition, const Definition &earlier, const Definition &today);

} // namespace qd::definition
