// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/record.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/routes/options.h"
#include "shared/protocol/application/input_fields.h"
#include "shared/protocol/application/renames.h"
#include "shared/protocol/application/restrictions.h"

namespace qd::definition {

using namespace kube;

namespace {

constexpr int kRecordVersion = 1;
/// Of a revision in Base64. It leaves room in the Secret for the images' pins.
constexpr qsizetype kMaxEncodedBytes = (1000 << 10) / 3 * 4;
constexpr qsizetype kMaxSettings = 5000;

/// Beside `objects`.
struct StoredParts {
    int version = kRecordVersion;
    QString digest; ///< of the revision's objects
    Source source;
    Settings settings;
    StringMap routes;
    std::optional<QList<Restrictions>> restrictions; ///< none: a client of 0.4 has written it
    StringMap renames;
    QD_FIELDS(version, digest, source, settings, routes, restrictions, renames)
};

QString digestOf(const Objects &objects)
{
    QByteArray all;
    for (const QJsonObject &object : objects)
        all += toCompactJson(object);
    return sha256Hex(all);
}

QHash<QString, QJsonObject> byIdentity(const Objects &objects)
{
    QHash<QString, QJsonObject> found;
    for (const QJsonObject &object : objects)
        found.insert(deploy::identityOf(object), object);
    return found;
}

/// The values of the Secrets, by hash. A mounted file is not stored a second time.
StringMap secretContents(const Objects &objects)
{
    StringMap contents;
    for (const QJsonObject &object : objects) {
        for (const QString &value : stringMapAt(object, "data"))
            contents.insert(sha256Hex(value.toLatin1()), value);
    }
    return contents;
}

/// Each object only names the members that the rendered one has too.
QJsonArray packObjects(const Objects &objects, const Objects &rendered)
{
    auto twins = byIdentity(rendered);
    QJsonArray packed;
    for (QJsonObject object : objects) {
        const QJsonObject twin = twins.take(deploy::identityOf(object));
        QJsonArray same;
        for (const QString &key : twin.keys()) {
            if (!matchesWhole(key, "apiVersion|kind|metadata") && twin[key] == object.value(key)) {
                object.remove(key);
                same += key;
            }
        }
        packed += QJsonObject{{"own", object}, {"same", same}};
    }
    return packed;
}

Objects unpackObjects(const Objects &packed, const Objects &rendered)
{
    auto twins = byIdentity(rendered);
    Objects objects;
    for (const QJsonObject &entry : packed) {
        QJsonObject &object = objects.emplace_back(objectAt(entry, "own"));
        const QJsonObject twin = twins.take(deploy::identityOf(object));
        for (const QString &key : stringsAt(entry, "same"))
            object.insert(key, twin[key]);
    }
    return objects;
}

QJsonObject inputOf(const Definition &definition, const Objects &rendered)
{
    StoredParts parts{kRecordVersion,      digestOf(rendered), definition.source,
                      definition.settings, definition.routes,  definition.restrictions,
                      definition.renames};
    parts.source.text.clear(); // it is among the fields
    const StringMap contents = secretContents(definition.objects);
    for (SourceFile &file : parts.source.compose.files) {
        if (contents.contains(file.hash))
            file.content.clear();
    }
    QJsonObject record = api::toMap(parts).toJsonObject();
    record.insert(u"objects", packObjects(definition.objects, rendered));
    // The readers of the fields take each variable for one that was typed in the console.
    Definition shown = definition;
    shown.settings.variables.removeIf(
        [](const auto &each) { return each.setBy == setter::kShell; });
    // domainsIn() reads no options, so a restricted domain would come back open.
    shown.settings.domains.removeIf(
        [](const Domain &each) { return routes::isRestricted(each.options); });
    QJsonObject input = fieldsOf(shown);
    input.insert(u"definition", record);
    return input;
}

Result<Definition> storedDefinition(const QList<deploy::Revision> &history)
{
    const deploy::Application &app = history.first().application;
    const QJsonObject record = objectAt(app.input, "definition");
    QD_TRY(require(
        integerAt(record, "version") <= kRecordVersion,
        "A newer release has deployed " + app.name + "; update this client"));
    if (!hasDefinition(app))
        return migrate(history);
    qsizetype settings = 0;
    for (const char *list :
         {"settings.variables", "settings.overrides", "settings.domains", "settings.connections",
          "restrictions"})
        settings += arrayAt(record, list).size();
    if (settings > kMaxSettings || arrayAt(record, "objects").size() > deploy::kMaxObjects)
        return fail(code::limit, app.name + " has too many objects or settings");
    const auto parts = fromJson<StoredParts>(record);
    if (!parts)
        return fail(parts.error().during("Cannot read the definition of " + app.name));
    Definition definition{app.ns, app.name, parts->source, {}, parts->settings, parts->routes};
    definition.restrictions = parts->restrictions.value_or(QList<Restrictions>());
    definition.renames = parts->renames;
    definition.objects = unpackObjects(objectsAt(record, "objects"), app.objects);
    definition.source.kind = app.source;
    definition.source.text = app.input[app.source].toString();
    const StringMap contents = secretContents(definition.objects);
    for (SourceFile &file : definition.source.compose.files)
        file.content = contents.value(file.hash, file.content);
    return definition;
}

} // namespace

QStringList storeIn(deploy::Application &application, Definition definition)
{
    application.input = inputOf(definition, application.objects);
    if (definition.source.compose.files.isEmpty() ||
        stringAt(deploy::encodeRevision(application, 0), "data.release").size() <= kMaxEncodedBytes)
        return {};
    definition.source.compose.files.clear();
    application.input = inputOf(definition, application.objects);
    return {"The files are too large to be stored, so other computers cannot edit them"};
}

bool hasDefinition(const deploy::Application &application)
{
    return stringAt(application.input, "definition.digest") == digestOf(application.objects);
}

bool isCompleteRecord(const deploy::Application &application)
{
    return hasDefinition(application) &&
           valueAt(application.input, "definition.restrictions").isArray();
}

Result<Definition> definitionIn(const QList<deploy::Revision> &history)
{
    // A revision that a client before 0.5 has stored lacks what that client did not know. So that
    // is carried forward from the last complete record, through each later revision.
    qsizetype index = 0;
    while (index + 1 < history.size() && !isCompleteRecord(history[index].application))
        ++index;
    Result<Definition> known = storedDefinition(history.mid(index));
    while (--index >= 0) {
        Result<Definition> next = storedDefinition(history.mid(index));
        if (known && next) {
            rememberRestrictions(*next, *known);
            next->renames = renamesAfter(known->renames, known->objects, next->objects);
        }
        known = next;
    }
    return known;
}

} // namespace qd::definition
