// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// The Secrets that are generated for an application that follows Git.
namespace qd::applications {

inline constexpr QLatin1String kWebhookPrefix("/.well-known/quarterdeck/git/");

/// It has the keys "private" and "public".
inline QString deployKeyName(const QString &application)
{
    return "quarterdeck." + application + ".deploy-key";
}

/// It has the key "secret". The webhook is on while it exists.
inline QString webhookName(const QString &application)
{
    return "quarterdeck." + application + ".webhook";
}

/// The UID makes it unguessable, so that the ingress forwards no stranger to the voters.
inline QString webhookPathOf(const QJsonObject &secret)
{
    return kWebhookPrefix + kube::stringAt(secret, "metadata.namespace") + u'/' +
           kube::stringAt(secret, "metadata.name").section(u'.', 1, 1) + u'/' +
           kube::stringAt(secret, "metadata.uid");
}

inline QByteArray gitSecretValue(const QJsonObject &secret, const char *key)
{
    return QByteArray::fromBase64(kube::stringAt(kube::objectAt(secret, "data"), key).toLatin1());
}

} // namespace qd::applications
