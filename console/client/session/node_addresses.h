// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/async/task.h"
#include "shared/protocol/api/methods/outside.h"

/// Chooses among the addresses of nodes.
namespace qd::session {

using AddressBook = QList<api::NodeAddresses>;

/// Empty in the demo, and in a capture.
Task<AddressBook> readAddressBook(Client &client);

/// The host at which a person reaches one of the nodes that have these cluster addresses. It is the
/// first of `addresses`, unless one of those nodes has an outside address or is on the mesh.
QString reachableHost(const AddressBook &book, const QStringList &addresses);

/// The voters' addresses, as "HOST" or "HOST:PORT", for a client that reaches the cluster at
/// `connectedHost`. A client that came from outside is spared the private ones, where a voter has
/// both.
QStringList controlAddresses(const AddressBook &book, const QString &connectedHost);

} // namespace qd::session
