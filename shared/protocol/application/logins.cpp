// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/logins.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

namespace qd::deploy {

using kube::stringAt;

QString loginSecretName(const Application &app)
{
    return app.name + "-registry-login";
}

Result<void> addLogins(Application &app)
{
    QJsonObject auths;
    for (const QJsonObject &login : kube::objectsAt(app.input, "logins")) {
        const QString host = stringAt(login, "registry").trimmed();
        const QString user = stringAt(login, "user").trimmed();
        if (!matchesWhole(host, R"([\w\[][\w.:/\]-]{0,252})"))
            return invalid("Invalid registry \"" + host + "\"; expected a host, such as ghcr.io");
        if (user.isEmpty() || stringAt(login, "password").isEmpty() || auths.contains(host))
            return invalid("The registry " + host + " needs one user and one password");
        auths[host] = QJsonObject{{"username", user}, {"password", login["password"]}};
    }
    if (auths.isEmpty())
        return {};
    const QJsonObject name{{"name", loginSecretName(app)}};
    for (QJsonObject &object : app.objects) {
        for (const std::string pod :
             {"spec", "spec.template.spec", "spec.jobTemplate.spec.template.spec"}) {
            const std::string path = pod + ".imagePullSecrets";
            const QJsonArray names = kube::arrayAt(object, path);
            if (kube::valueAt(object, pod + ".containers").isArray() && !names.contains(name) &&
                kube::valueAt(object, "metadata.namespace").toString(app.ns) == app.ns)
                kube::setAt(object, path, names + name);
        }
    }
    QJsonObject secret{{"apiVersion", "v1"}, {"kind", "Secret"}, {"metadata", name}};
    secret["type"] = "kubernetes.io/dockerconfigjson";
    const QByteArray config = kube::toCompactJson({{"auths", auths}});
    kube::setEntry(secret, "data", ".dockerconfigjson", QString::fromLatin1(config.toBase64()));
    app.objects += secret;
    return {};
}

QJsonArray loginsIn(const QJsonObject &secret)
{
    const QString data = kube::stringMapAt(secret, "data").value(".dockerconfigjson");
    const auto config = kube::parseJsonObject(QByteArray::fromBase64(data.toLatin1()));
    const QJsonObject auths = kube::objectAt(config.value_or(QJsonObject()), "auths");
    QJsonArray logins;
    for (const QString &host : auths.keys()) {
        const QJsonValue login = auths[host];
        logins += QJsonObject{
            {"registry", host}, {"user", login["username"]}, {"password", login["password"]}};
    }
    return logins;
}

} // namespace qd::deploy
