// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/library.h"

namespace qd::kube::cel {
namespace {

class FunctionTable {
public:
    FunctionTable()
    {
        for (int tag = 0; tag <= int(Tag::ParameterB); ++tag)
            m_tags.insert(shortNameOf(Tag(tag)), Tag(tag));
        for (const Functions functions :
             {coreFunctions(), listFunctions(), stringFunctions(), timeFunctions(),
              networkFunctions(), kubernetesFunctions()}) {
            for (const Function &function : functions) {
                for (const QString &signature : QString(function.signatures).split(u';'))
                    add(function, signature);
            }
        }
    }

    const Overloads *find(const QString &name) const
    {
        const auto found = m_overloads.constFind(name);
        return found == m_overloads.cend() ? nullptr : &*found;
    }

private:
    Type takeType(QStringList &words) const
    {
        Q_ASSERT(m_tags.contains(words.first()));
        Type type{m_tags.value(words.takeFirst())};
        if (type.tag == Tag::Map)
            type.parameters.push_back(takeType(words));
        if (type.tag == Tag::Map || type.tag == Tag::List || type.tag == Tag::Optional)
            type.parameters.push_back(takeType(words));
        return type;
    }

    void add(const Function &function, const QString &signature)
    {
        for (const QString &each : signature.section(u'|', 1).trimmed().split(u' ')) {
            QStringList words = signature.section(u'|', 0, 0)
                                    .replace(u'$', each)
                                    .replace(u':', u' ')
                                    .trimmed()
                                    .split(u' ');
            const QString name = words.takeFirst();
            Overload overload{
                name.startsWith(u'.'), {}, takeType(words), function.run, function.steps};
            while (!words.isEmpty())
                overload.parameters.push_back(std::exchange(overload.result, takeType(words)));
            m_overloads[name.mid(overload.isMethod ? 1 : 0)].push_back(overload);
        }
    }

    QHash<QString, Tag> m_tags;
    QHash<QString, Overloads> m_overloads;
};

} // namespace

bool Overload::accepts(std::span<const Value> arguments) const
{
    if (arguments.size() != parameters.size())
        return false;
    for (size_t i = 0; i < arguments.size(); ++i) {
        if (const Tag tag = parameters[i].tag; tag < Tag::Dyn && tag != arguments[i].tag)
            return false;
    }
    return true;
}

const Overloads *findOverloads(const QString &name)
{
    static const FunctionTable table;
    return table.find(name);
}

} // namespace qd::kube::cel
