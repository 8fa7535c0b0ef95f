// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/balancer/flags.h"

#include <optional>

/// confd's TOML files.
namespace qd::balancer {

/// A file of conf.d.
struct TemplateResource {
    QString source;
    QString destination;
    QStringList keys;
    QString prefix;
    std::optional<uint> uid; ///< unset: that of the existing file, or confd's own
    std::optional<uint> gid;
    std::optional<uint> mode;
    QString checkCommand;
    QString reloadCommand;
};

Result<TemplateResource> parseTemplateResource(const QByteArray &text);

/// The flags that confd.toml stands for.
Result<Flags> parseConfdSettings(const QByteArray &text, const QList<Flag> &known);

} // namespace qd::balancer
