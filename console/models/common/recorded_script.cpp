// SPDX-License-Identifier: GPL-3.0-or-later
#include "recorded_script.h"

#include "console/client/doctor/bundle.h"
#include "shared/base/json_text.h"
#include "shared/formats/kube/patch_type.h"
#include "shared/protocol/api/catalog.h"

#include <QRegularExpression>

namespace qd::models {
namespace {

constexpr qsizetype kRecordedLineWidth = 80;
constexpr QLatin1String kRedacted("[redacted]"); // as doctor::withoutSecrets() writes it

QString quoted(const QString &text)
{
    return QString::fromUtf8(compactJson(text));
}

/// For a field, a variable or a store key. "secretName" and "secretKeyRef" only refer to a secret.
bool namesSecret(const QString &name)
{
    static const QRegularExpression pattern(
        "(?i)(passw|passphrase|secret|token|credential|private|authorization|[a-z_.-]key$|"
        "(?:pass|pwd|salt|key_base|(?-i:KEY))$)"
        "(?!.*(name|ref|refs)$)");
    static const QStringList references{"secret", "imagePullSecrets", "topologyKey"};
    return name.contains(pattern) && !references.contains(name);
}

/// Whether the field `name` of an object holds a secret.
bool holdsSecret(const QJsonObject &object, const QString &name)
{
    if (name == u"value" && object.contains(u"option")) // of a route
        return object[u"option"] == "password" || object[u"option"] == "users";
    if (name == u"value") // of an environment variable, a header or a store key
        return namesSecret(object[u"name"].toString()) || namesSecret(object[u"key"].toString());
    if (object[u"kind"] == "Secret" && (name == u"data" || name == u"stringData"))
        return true;
    if (name == u"url") // a webhook's address is its credential
        return true;
    return namesSecret(name) || name == u"kubectl.kubernetes.io/last-applied-configuration" ||
           (name == u"secret" && object[name].isString());
}

/// What is left of a Secret, or of a patch to one.
bool describesSecret(const QString &name)
{
    return QStringList{"apiVersion", "kind", "metadata", "type", "op", "path"}.contains(name);
}

bool isBoundMethod(const QString &method)
{
    static const api::Catalog catalog = api::catalog();
    return std::ranges::any_of(catalog.methods, [&method](const api::MethodInfo &info) {
        return info.name == method && info.isForScripts();
    });
}

/// A request as a script writes it. Nothing if it has binary data.
std::optional<QJsonObject> requestOf(const QCborMap &params)
{
    QJsonObject request = params.toJsonObject();
    for (const auto &field : params) {
        const QCborValue value = field.second;
        if (value.isByteArray() && !value.toByteArray().isValidUtf8())
            return std::nullopt;
        if (value.isByteArray())
            request[field.first.toString()] =
                QString::fromUtf8(QByteArrayView(value.toByteArray()));
    }
    // These name the version that the console had read.
    request.remove(u"known");
    request.remove(u"prevIndex");
    request.remove(u"prevValue");
    return request;
}

QJsonValue bodyOf(const kubeclient::Request &request)
{
    const QJsonDocument body = QJsonDocument::fromJson(request.body);
    return body.isArray() ? QJsonValue(body.array()) : QJsonValue(body.object());
}

QString patchTypeName(const QByteArray &contentType)
{
    if (contentType == kube::contentTypeOf(kube::PatchType::Strategic))
        return QStringLiteral("strategic");
    return contentType == kube::contentTypeOf(kube::PatchType::Json) ? "json" : "merge";
}

} // namespace

QString RecordedScript::secret()
{
    return QStringLiteral("secret(\"SECRET_%1\")").arg(++m_secrets);
}

QString RecordedScript::stringLiteral(const QString &text)
{
    static const QRegularExpression setting(
        R"((?i)((?:passw|passphrase|secret|token|credential|_key|_pass)\w*(?:=|"?:\h+)))"
        R"((?!\[redacted\]$).+)",
        QRegularExpression::MultilineOption);
    const QString cleaned =
        doctor::withoutSecrets(QString(text).replace(setting, "\\1" + kRedacted));
    if (cleaned == text)
        return quoted(text);
    QStringList terms;
    const QStringList pieces = cleaned.split(kRedacted);
    for (qsizetype i = 0; i < pieces.size(); ++i) {
        if (i > 0)
            terms.append(secret());
        if (!pieces[i].isEmpty())
            terms.append(quoted(pieces[i]));
    }
    return terms.join(" + ");
}

QString RecordedScript::literal(const QJsonValue &value, bool isSecret, const QString &indent)
{
    static const QRegularExpression identifier(R"(\A[A-Za-z][A-Za-z0-9]*\z)");
    if (value.isString())
        return isSecret && value != "" ? secret() : stringLiteral(value.toString());
    if (!value.isArray() && !value.isObject())
        return QString::fromUtf8(compactJson(value));
    const QString inner = indent + "    ";
    QStringList items;
    for (const auto &item : value.toArray())
        items.append(literal(item, isSecret, inner));
    const QJsonObject object = value.toObject();
    const bool isPatchStep =
        indent.size() == 4 && object[u"path"].toString().startsWith(u'/') && object.contains(u"op");
    for (const QString &name : object.keys()) {
        const bool isTop = indent.isEmpty() || isPatchStep;
        const bool hides =
            (isSecret && !(isTop && describesSecret(name))) || holdsSecret(object, name);
        items.append(
            (name.contains(identifier) ? name : quoted(name)) + ": " +
            literal(object[name], hides, inner));
    }
    QString body = items.join(", ");
    if (indent.size() + body.size() > kRecordedLineWidth)
        body = u'\n' + inner + items.join(",\n" + inner) + u'\n' + indent;
    return value.isArray() ? u'[' + body + u']' : u'{' + body + u'}';
}

void RecordedScript::add(const QString &statement)
{
    ++m_count;
    if (m_omitted > 0 || m_statements.size() + statement.size() > kMaxCharacters)
        ++m_omitted;
    else
        m_statements += statement + u'\n';
}

bool RecordedScript::isStep(const QString &method) const
{
    static const QRegularExpression ofMachines(R"(^(cluster\.token|(fleet|node|raft|token)\.))");
    return method.startsWith(u"app.")
               ? !m_workflows.isEmpty()
               : m_workflows.contains(kMachines) && method.contains(ofMachines);
}

void RecordedScript::addCall(const QString &method, const QCborMap &params, const QString &node)
{
    if (method == kWorkflowBegins && !node.isEmpty())
        m_workflows.append(node);
    if (method.startsWith(kWorkflowEnds)) {
        m_workflows.removeOne(node);
        if (const QString name = method.mid(kWorkflowEnds.size()); !name.isEmpty())
            add(QStringLiteral("cluster.%1(%2);").arg(name, literal(params.toJsonObject())));
    }
    if (!isBoundMethod(method) || method.startsWith(u"doctor.") || isStep(method))
        return;
    const auto request = requestOf(params);
    if (!request)
        return add(QStringLiteral("// Not recorded: %1 with binary data").arg(method));
    const QString target = node.isEmpty() ? QString() : ", " + quoted(node);
    const QString fields = literal(*request, method == u"cloudconfig.set");
    add(QStringLiteral("cluster.api.%1(%2%3);").arg(method, fields, target));
}

void RecordedScript::addStream(const QString &method, const QCborMap &params, const QString &node)
{
    if (method.startsWith(u"doctor.") || isStep(method))
        return;
    if (method != u"image.pull")
        return add(QStringLiteral("// Not recorded: ") + method);
    QJsonObject options;
    for (const QString &name : {QStringLiteral("node"), QStringLiteral("runtime")}) {
        if (const QString value = params[name].toString(); !value.isEmpty())
            options[name] = value;
    }
    if (!node.isEmpty())
        options[u"node"] = node;
    add(QStringLiteral("cluster.pullImage(%1, %2);")
            .arg(quoted(params[QStringLiteral("name")].toString()), literal(options)));
}

void RecordedScript::addKubeObject(const QString &verb, const kubeclient::Request &request)
{
    QJsonObject object = bodyOf(request).toObject();
    QJsonObject metadata = object[u"metadata"].toObject();
    for (const char *field :
         {"creationTimestamp", "generation", "managedFields", "resourceVersion", "uid"})
        metadata.remove(QLatin1String(field));
    if (const QString name = request.path.section(u"/namespaces/"_qs, 1); name.contains(u'/'))
        metadata[u"namespace"] = name.section(u'/', 0, 0);
    object[u"metadata"] = metadata;
    object.remove(u"status");
    add(QStringLiteral("cluster.kube.%1(%2%3);")
            .arg(
                verb, literal(object, object[u"kind"] == "Secret"),
                request.value("force") == u"true" ? u", {force: true}"_qs : QString()));
}

void RecordedScript::addKube(const kubeclient::Request &request)
{
    static const QRegularExpression form("\\A/(?:api|apis/(?<group>[^/]+))/[^/]+(?:/namespaces/"
                                         "(?<namespace>[^/]+))?/(?<plural>[^/]+)"
                                         "(?:/(?<name>[^/]+))?(?:/(?<part>.+))?\\z");
    const auto path = form.match(request.path);
    const QString plural = path.captured(u"plural");
    const QString group = path.captured(u"group");
    const QString part = path.captured(u"part");
    const bool isNamed = !path.captured(u"name").isEmpty();
    if (!request.value("dryRun").isEmpty() || plural.endsWith(u"reviews"))
        return;
    const QJsonValue body = bodyOf(request);
    const bool isNamespace = plural == u"namespaces" && request.method != "DELETE";
    if (m_workflows.contains(
            isNamespace ? body[u"metadata"][u"name"].toString() : path.captured(u"namespace")))
        return;
    if (!path.hasMatch()) // it starts or aborts a deployment, which is recorded as a workflow
        return;
    const bool isApply = request.contentType == kube::contentTypeOf(kube::PatchType::Apply);
    if (part.isEmpty() && (isApply || request.method == "PUT" || request.method == "POST"))
        return addKubeObject(isApply ? "apply" : isNamed ? "replace" : "create", request);

    const QString target = quoted(group.isEmpty() ? plural : plural + u'.' + group) + ", " +
                           quoted(path.captured(u"name"));
    QJsonObject options;
    if (const QString name = path.captured(u"namespace"); !name.isEmpty())
        options[u"namespace"] = name;
    const QJsonValue replicas = body[u"spec"][u"replicas"];
    if (part == u"scale" && replicas.isDouble())
        return add(QStringLiteral("cluster.kube.scale(%1, %2, %3);")
                       .arg(target, literal(replicas), literal(options)));
    if (request.method == "DELETE" && isNamed && part.isEmpty())
        return add(QStringLiteral("cluster.kube.remove(%1, %2);").arg(target, literal(options)));
    const QString content = literal(body, plural == u"secrets");
    if (request.method != "PATCH")
        return add(
            QStringLiteral("cluster.kube.request(%1, %2, {body: %3});")
                .arg(quoted(QString::fromLatin1(request.method)), quoted(request.path), content));
    options[u"type"] = isApply ? QStringLiteral("apply") : patchTypeName(request.contentType);
    if (!part.isEmpty())
        options[u"subresource"] = part;
    add(QStringLiteral("cluster.kube.patch(%1, %2, %3);").arg(target, content, literal(options)));
}

QString RecordedScript::text() const
{
    QString head = QStringLiteral("// Recorded in the console. Review it before you run it.\n");
    if (m_secrets > 0)
        head += QStringLiteral(
            "\n// Secrets were not recorded. Each is read from an environment variable.\n"
            "function secret(name) {\n"
            "    const value = env.get(name);\n"
            "    if (value === undefined)\n"
            "        throw new Error(name + \" is not set\");\n"
            "    return value;\n"
            "}\n");
    const QString tail =
        QStringLiteral("// The recording is full. Changes not recorded: %1\n").arg(m_omitted);
    return head + u'\n' + m_statements + (m_omitted > 0 ? tail : QString());
}

} // namespace qd::models
