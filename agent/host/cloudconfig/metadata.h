// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/cloudconfig/user_data.h"

/// What a platform knows of a node, besides its user data. Pure.
namespace qd::cloudconfig {

inline constexpr qsizetype kMaxMetadataKeys = 100;

struct Metadata {
    QString hostName;
    NodeAddresses addresses;
    QByteArrayList sshKeys;
    bool operator==(const Metadata &) const = default;
};

/// Reads a config drive's meta_data.json.
Result<Metadata> parseConfigDriveMetadata(const QByteArray &json);

/// The numbers in the "public-keys" listing of an EC2-style service, whose lines are "0=name".
Result<QList<uint>> parseKeyListing(const QByteArray &listing);

/// The value of cloud-config-url= on a kernel command line; empty if there is none.
QString cloudConfigUrlIn(const QByteArray &commandLine);

/// Rejects values that would corrupt a document or a file. A host name above the kernel's limit is
/// cut at its first dot.
Result<Metadata> checkedMetadata(Metadata metadata);

/// The COREOS_* addresses in the text of /etc/environment.
NodeAddresses addressesIn(const QByteArray &environmentFile);

/// Each address of `preferred`, or else that of `fallback`.
NodeAddresses withFallback(NodeAddresses preferred, const NodeAddresses &fallback);

} // namespace qd::cloudconfig
