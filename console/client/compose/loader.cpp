// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/loader.h"

#include "console/client/compose/merged_file.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/yaml/yaml_graph.h"
#include "shared/os/paths.h"

#include <QFileInfo>
#include <QRegularExpression>

namespace qd::compose {
namespace {

Value toValue(Context &context, const YamlGraph &graph, size_t index, const Value &start)
{
    const YamlGraph::Node &node = graph.nodes[index];
    Value out{.file = start.file, .line = start.line + node.line, .tag = node.tag};
    if (!context.spend(out, kValueCost + node.text.size()) || node.tag == "!reset")
        return out;
    if (node.kind == YamlNode::Kind::Scalar) {
        const QString text = QString::fromUtf8(node.text);
        const bool isNull = node.isPlain && matchesWhole(text, "|~|null|Null|NULL");
        const bool isFlag = node.isPlain && matchesWhole(text, "True|TRUE|False|FALSE");
        return isNull ? out : out.make(isFlag ? text.toLower() : text);
    }
    out.kind = node.kind == YamlNode::Kind::List ? Value::Kind::List : Value::Kind::Map;
    Value::Fields inherited;
    for (size_t i = 0; i < node.children.size(); ++i) {
        if (out.kind == Value::Kind::List) {
            out.items.push_back(toValue(context, graph, node.children[i], start));
            context.expect(out, bool(out.items.back()), "a list without empty entries");
            continue;
        }
        const YamlGraph::Node &keyNode = graph.nodes[node.children[i]];
        const Value key{out.file, start.line + keyNode.line, {}, QString::fromUtf8(keyNode.text)};
        Value value = toValue(context, graph, node.children[++i], start);
        value.line = key.line;
        if (!context.spend(key, key.scalar.size()) || key.scalar.isEmpty()) {
            context.reject(key, "A key must be a name");
        } else if (key.scalar == u"<<") {
            for (Value &part : value.items.empty() ? std::vector{value} : value.items) {
                context.expect(part, part.kind == Value::Kind::Map, "a mapping to merge");
                inherited.merge(part.fields);
            }
        } else if (!out.fields.emplace(key.scalar, std::move(value)).second) {
            context.reject(key, "Duplicate key " + key.scalar);
        }
    }
    out.fields.merge(inherited);
    return out;
}

std::vector<Value> readDocuments(Context &context, const Value &path)
{
    static const QRegularExpression separator(R"((?<=\n)(?=---\s))");
    std::vector<Value> documents;
    Value start{path.text()};
    const auto content = composeTextIn(context.readText(path));
    if (!content)
        context.reject({start.file, 1}, content.error().text());
    for (const QString &text : content.value_or(QString()).split(separator)) {
        const auto graph =
            context.spend(path, kFileCost) ? composeYaml(text.toUtf8()) : YamlGraph();
        if (!graph) {
            const int line = graph.error().line;
            const bool hasTab = text.section(u'\n', qMax(line - 2, 0), line - 1).contains(u'\t');
            const QString hint = hasTab ? "; replace tabs with spaces" : "";
            context.reject(
                {start.file, start.line + line}, "Invalid YAML: " + graph.error().text() + hint);
        } else if (!graph->nodes.empty()) {
            documents.push_back(toValue(context, *graph, 0, start));
        }
        start.line += int(text.count(u'\n'));
    }
    return documents;
}

void forEachValue(Value &value, const std::function<void(Value &)> &visit)
{
    visit(value);
    for (Value &item : value.items)
        forEachValue(item, visit);
    for (auto &field : value.fields)
        forEachValue(field.second, visit);
}

/// An item of an override replaces the one with the same identity.
QString identityOf(const Value &item, const QString &list)
{
    if (matchesWhole(list, "x-.*|post_start|pre_stop|preferences"))
        return QString::fromUtf8(kube::toCompactJson({{list, item.toJson()}}));
    QString identity = item.scalar;
    for (const char *key : {"target", "published", "host_ip", "protocol", "path"})
        identity += item.fields.contains(key) ? u'\n' + item.fields.at(key).scalar : "\n";
    return identity;
}

void merge(Value &base, const Value &over, const QString &key = {})
{
    const bool isReplaced =
        over.tag == "!reset" || over.tag == "!override" || base.kind == Value::Kind::Text ||
        (base.kind == Value::Kind::List && matchesWhole(key, "command|entrypoint|test"));
    if (isReplaced || !base || (over && over.kind != base.kind)) {
        base = over;
        return;
    }
    for (const auto &[name, field] : over.fields) {
        merge(base.fields[name], field, name);
        if (field.tag == "!reset")
            base.fields.erase(name);
    }
    QSet<QString> replaced;
    for (const Value &item : over.items)
        replaced.insert(identityOf(item, key));
    std::erase_if(
        base.items, [&](const Value &item) { return replaced.contains(identityOf(item, key)); });
    base.items.insert(base.items.end(), over.items.begin(), over.items.end());
}

/// Interpolated and in long syntax, but with `extends` unresolved.
Value readModel(Context &context, const Value &path, const QString &directory)
{
    Value model{path.text(), 1, Value::Kind::Map};
    for (Value &document : readDocuments(context, path)) {
        context.expect(document, document.kind == Value::Kind::Map, "a mapping with services");
        forEachValue(document, [&](Value &value) {
            const qsizetype before = context.substitutions;
            value.written = std::exchange(value.scalar, interpolate(context, value, value.scalar));
            if (context.substitutions == before)
                value.written.clear();
        });
        for (auto &[section, entries] : document.fields) {
            for (auto &[name, entry] : entries.fields) {
                if (section == u"services")
                    expandService(context, entry, directory);
                else if (matchesWhole(section, "secrets|configs") && entry.fields.contains("file"))
                    entry.fields["file"].scalar = context.resolve(directory, entry["file"].text());
            }
        }
        merge(model, document);
    }
    return model;
}

Value extended(
    Context &context, const Value &model, Value service, const QString &directory, int depth)
{
    forEachValue(
        service, [&](Value &value) { context.spend(value, kValueCost + value.scalar.size()); });
    const Value extends = service["extends"];
    if (extends && depth >= kMaxNesting)
        context.reject(extends, "extends is circular or nested too deeply");
    if (!extends || context.error)
        return service;
    const Value path = extends.make(context.resolve(directory, extends["file"].text()));
    const QString base = extends["file"] ? QFileInfo(path.scalar).path() : directory;
    const Value other = extends["file"] ? readModel(context, path, base) : Value();
    const Value &source = other.otherwise(model);
    const QString name = extends["service"].otherwise(extends).text();
    if (!source["services"].map().contains(name))
        context.reject(extends, "Cannot extend the unknown service " + name);
    Value result = extended(context, source, source["services"][name], base, depth + 1);
    service.fields.erase("extends");
    merge(result, service);
    return result;
}

/// Reads these files, or else the directory's .env. Variables that are already set win.
void addVariables(Context &context, const QStringList &paths, const QString &directory)
{
    Variables variables;
    if (const QString path = context.resolve(directory, ".env");
        paths.isEmpty() && context.files.info(path).isFile)
        readEnvFile(context, Value().make(path), variables);
    for (const QString &path : paths)
        readEnvFile(context, Value().make(context.resolve(directory, path)), variables);
    variables.insert(context.variables);
    context.variables = variables;
}

QStringList defaultFiles(const Context &context, const QString &directory)
{
    QStringList found;
    for (const char *infix : {"", ".override"}) {
        for (const char *name :
             {"compose%1.yaml", "compose%1.yml", "docker-compose%1.yml", "docker-compose%1.yaml"}) {
            const QString path = context.resolve(directory, QString(name).arg(infix));
            if (context.files.info(path).isFile) {
                found += path;
                break;
            }
        }
        if (const QString parent = QFileInfo(directory).path();
            found.isEmpty() && parent.size() < directory.size())
            return defaultFiles(context, parent);
    }
    return found;
}

/// Fills the entries that have only a name.
void fillFromVariables(Context &context, Value &entries)
{
    for (auto &[name, value] : entries.fields) {
        if (!value && context.variables.contains(name))
            value = value.make(context.variables.value(name));
        context.spend(value, value.scalar.size());
    }
}

/// The same for the service's `environment`, which it returns.
Value &inheritVariables(Context &context, Value &service)
{
    Value &environment = service.fields["environment"];
    environment = environment.otherwise(service.makeMap({}));
    fillFromVariables(context, environment);
    return environment;
}

void resolveEnvironment(Context &context, Value &service)
{
    Variables variables;
    for (const Value &file : service["env_file"].list()) {
        const Value &format = file["format"];
        const bool isRaw = context.expect(format, format.accept("raw"), "the format raw");
        if (context.flag(file["required"], true) || context.files.info(file["path"].text()).isFile)
            (isRaw ? readRawEnvFile : readEnvFile)(context, file["path"], variables);
    }
    context.audit(service["env_file"], "env_file");
    service.fields.erase("env_file");
    Value &environment = inheritVariables(context, service);
    for (auto entry = variables.cbegin(); entry != variables.cend(); ++entry)
        environment.fields.try_emplace(entry.key(), service.make(*entry));
}

/// Settles what would otherwise come from the including project's directory and variables.
void completeIncluded(Context &context, Value &model, const QString &directory)
{
    for (auto &[name, service] : model.fields["services"].fields) {
        inheritVariables(context, service);
        if (!service["build"])
            continue;
        Value &build = service.fields["build"];
        if (!build["context"])
            build.fields["context"] = build.make(directory);
        if (build["args"])
            fillFromVariables(context, build.fields["args"]);
    }
    for (const char *section : {"secrets", "configs"}) {
        for (const auto &[name, defined] : model[section].map()) {
            if (const QString variable = defined["environment"].text();
                context.variables.contains(variable))
                model.fields[section].fields[name].fields["environment"].included =
                    context.variables[variable];
        }
    }
}

/// An included project has its own directory and env files.
Value included(Context &context, const Value &entry, const QString &directory, int depth)
{
    const auto pathsOf = [&](const Value &value) {
        QStringList paths =
            value.kind == Value::Kind::Text ? QStringList{value.text()} : value.texts();
        for (QString &path : paths) {
            if (const QString given = std::exchange(path, context.resolve(directory, path));
                !context.files.info(path).isFile)
                context.reject(value, "Cannot include " + given + ": it is not a local file");
        }
        return paths;
    };
    const Value settings =
        entry.kind == Value::Kind::Text ? entry.makeMap({{"path", entry.scalar}}) : entry;
    const QStringList paths = pathsOf(settings["path"]);
    const QStringList envFiles = pathsOf(settings["env_file"]);
    const Value &given = settings["project_directory"];
    const QString base =
        given ? context.resolve(directory, given.text()) : QFileInfo(paths.value(0)).path();
    context.audit(settings, "include");
    context.expect(entry, !paths.isEmpty(), "a path");
    if (depth >= kMaxNesting)
        context.reject(entry, "include is circular or nested too deeply");
    if (!context.spend(entry, kValueCost * context.variables.size()))
        return {};
    const Variables outer = context.variables;
    addVariables(context, envFiles, base);
    Value model = mergeFiles(context, paths, base, depth + 1);
    completeIncluded(context, model, base);
    context.variables = outer;
    return model;
}

/// Adds the project of the `include` entry to those of the earlier entries. As in Docker, a
/// definition that arrives twice must be the same both times.
void addIncluded(Context &context, Value &earlier, const Value &project, const Value &entry)
{
    for (const char *section : {"services", "volumes", "networks", "secrets", "configs"}) {
        const Value::Fields &known = earlier[section].fields;
        for (const auto &[name, second] : project[section].fields) {
            const auto found = known.find(name);
            if (found == known.end())
                continue;
            const Value &first = found->second;
            if (first.toJson() == second.toJson() &&
                first["environment"].included == second["environment"].included)
                continue;
            const QString conflict =
                section + (u'.' + name) + " is included twice, with different settings";
            if (first.file == second.file)
                context.reject(
                    entry, conflict + ". Include its file once, or with the same env_file, "
                                      "project_directory and overrides");
            else // one file overrides another, which earlier releases have accepted
                context.warn(entry, conflict + ". They are merged; Docker Compose 2.40 refuses it");
        }
    }
    merge(earlier, project);
}

/// As in Docker, a service depends on those whose network or volumes it uses.
void addImpliedDependencies(Value &service)
{
    const auto add = [&service](const Value &at, const QString &name) {
        Value &needs = service.fields["depends_on"];
        needs = needs.otherwise(at.makeMap({}));
        needs.fields.try_emplace(name, at.makeMap({}));
    };
    if (const Value &mode = service["network_mode"]; mode.scalar.startsWith(u"service:"))
        add(mode, mode.scalar.section(u':', 1));
    for (const Value &lender : service["volumes_from"].items) {
        if (!lender.scalar.startsWith(u"container:"))
            add(lender, lender.scalar.section(u':', 0, 0));
    }
}

/// Also reads the project's variables.
QStringList findFiles(Context &context)
{
    const Options &options = context.options;
    context.variables = options.environment;
    QStringList paths = options.files;
    if (paths.isEmpty() || !options.envFiles.isEmpty())
        addVariables(context, options.envFiles, options.directory);
    if (paths.isEmpty())
        paths = context.variables.value("COMPOSE_FILE")
                    .split(os::isWindowsPath(options.directory) ? u';' : u':', Qt::SkipEmptyParts);
    if (paths.isEmpty())
        paths = defaultFiles(context, options.directory);
    if (paths.isEmpty())
        context.reject({}, "No compose.yaml in " + options.directory + " or its parents");
    for (QString &path : paths)
        path = context.resolve(options.directory, path);
    context.directory = QFileInfo(paths.value(0)).path();
    if (options.envFiles.isEmpty())
        addVariables(context, {}, context.directory);
    return paths;
}

} // namespace

QStringList locateProject(Context &context)
{
    const Options &options = context.options;
    QStringList paths = findFiles(context);
    QString name =
        options.name.isEmpty() ? context.variables.value("COMPOSE_PROJECT_NAME") : options.name;
    for (auto path = paths.crbegin(); name.isEmpty() && path != paths.crend(); ++path) {
        for (const Value &document : readDocuments(context, Value().make(*path))) {
            if (const Value &given = document["name"])
                name = interpolate(context, given, given.text());
        }
    }
    context.project.directory = context.directory;
    context.project.isNamedByDirectory = name.isEmpty();
    if (name.isEmpty())
        name = QFileInfo(context.directory).fileName().toLower();
    context.variables.insert("COMPOSE_PROJECT_NAME", name);
    context.project.name = objectName(name);
    context.project.ns = options.ns.isEmpty() ? context.project.name : options.ns;
    return paths;
}

Value mergeFiles(Context &context, const QStringList &paths, QString directory, int depth)
{
    if (directory.isEmpty())
        directory = context.directory;
    Value model;
    for (const QString &path : paths) {
        const Value written = readModel(context, Value().make(path), directory);
        Value own = written;
        for (const auto &[name, service] : written["services"].map())
            own.fields["services"].fields[name] = extended(context, written, service, directory, 0);
        const Value &includes = written["include"];
        context.expect(includes, includes.kind == Value::Kind::List, "a list of files");
        Value projects;
        for (const Value &entry : includes.items)
            addIncluded(context, projects, included(context, entry, directory, depth), entry);
        if (projects)
            merge(model, projects);
        own.fields.erase("include");
        merge(model, own);
    }
    return model;
}

Value loadProject(Context &context, const QStringList &paths)
{
    Value model = mergeFiles(context, paths);
    context.isPortable = context.flag(model["x-quarterdeck-portable"], context.options.isPortable);
    if (!context.isPortable)
        rejectUnknownKeys(context, model);
    QStringList active = context.options.profiles;
    if (active.isEmpty())
        active = context.variables.value("COMPOSE_PROFILES").remove(u' ').split(u',');
    Value::Fields &services = model.fields["services"].fields;
    for (const auto &service : services)
        context.project.services += objectName(service.first);
    QStringList declared;
    std::erase_if(services, [&](const auto &service) {
        const QStringList profiles = service.second["profiles"].texts();
        declared += profiles;
        const auto isActive = [&](const QString &name) { return active.contains(name); };
        return !profiles.isEmpty() && !isActive("*") && std::ranges::none_of(profiles, isActive);
    });
    declared.removeDuplicates();
    if (services.empty() && !declared.isEmpty())
        context.reject(
            model, "No service is active. Name one, or pass --with-profile with one of: " +
                       declared.join(u", "));
    if (services.empty() || std::ssize(services) > kMaxServices)
        context.reject(model, QStringLiteral("Expected 1 to %1 active services").arg(kMaxServices));
    for (auto &service : services) {
        resolveEnvironment(context, service.second);
        addImpliedDependencies(service.second);
    }
    model.fields["name"] = model.make(context.project.name);
    model.fields.erase("version");
    return model;
}

} // namespace qd::compose
