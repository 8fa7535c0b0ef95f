// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/host/js_context.h"

#include <JavaScriptCore/JavaScript.h>
#include <QMetaMethod>
#include <dlfcn.h>
#include <jsc/jsc.h>

namespace qd::scripting {
namespace {

/// A function that the library exports without a header, or null if an update has dropped it.
/// A weak declaration would not do, because mold links it as a required symbol.
template <typename... Arguments>
auto findPrivate(const char *name) noexcept
{
    return reinterpret_cast<void (*)(Arguments...)>(dlsym(RTLD_DEFAULT, name));
}

const auto kSetTimeLimit =
    findPrivate<JSContextGroupRef, double, bool (*)(JSContextRef, void *), void *>(
        "JSContextGroupSetExecutionTimeLimit");
const auto kSetRejectionCallback = findPrivate<JSGlobalContextRef, JSObjectRef, JSValueRef *>(
    "JSGlobalContextSetUnhandledRejectionCallback");
const auto kInitializeMainThread = findPrivate<>("_ZN3WTF20initializeMainThreadEv");
const auto kLock = findPrivate<JSContextRef>("JSLock");
const auto kUnlock = findPrivate<JSContextRef>("JSUnlock");
/// A method of JSC::VM, which a context group is.
const auto kDrainMicrotasks = findPrivate<JSContextGroupRef>("_ZN3JSC2VM15drainMicrotasksEv");

constexpr double kPollSeconds = 0.02;
constexpr unsigned kMaxListLength = 1 << 20;

using JsString = std::unique_ptr<OpaqueJSString, decltype(&JSStringRelease)>;

JsString jsString(const QString &text)
{
    return {JSStringCreateWithCharacters(text.utf16(), size_t(text.size())), JSStringRelease};
}

void runLocked(JSContextRef context, const std::function<void()> &work)
{
    kLock(context);
    work();
    kUnlock(context);
}

JSGlobalContextRef createContext(int memoryMiB)
{
    // Options become read-only with the first context of the process.
    [[maybe_unused]] static const bool isConfigured = [memoryMiB] {
        jsc_options_set_boolean("useTailCalls", 0);    // they would drop the user's stack frames
        jsc_options_set_boolean("usePollingTraps", 1); // or each poll discards optimized code
        jsc_options_set_boolean("useWasm", 0);         // its loops are not polled
        jsc_options_set_boolean("useSharedArrayBuffer", 1);
        return jsc_options_set_size("forceRAMSize", gsize(memoryMiB) << 19) != 0;
    }();
    return JSGlobalContextCreate(nullptr);
}

} // namespace

void JsContext::initializeMainThread()
{
    if (kInitializeMainThread != nullptr)
        kInitializeMainThread();
}

JsContext::JsContext(int memoryMiB, std::function<bool()> mustStop)
    : m_context(createContext(memoryMiB))
    , m_mustStop(std::move(mustStop))
{
    schedulePoll();
    // The engine runs reactions itself when it is unlocked, but restarts the poll's timer for each
    // one. Inside a call, an endless chain of them is polled too.
    m_runReactions = keep(makeFunction([this](const QList<Ref> &, Ref *) {
        const Ref nothing = JSValueMakeUndefined(m_context);
        if (kDrainMicrotasks != nullptr)
            runLocked(m_context, [this] { kDrainMicrotasks(JSContextGetGroup(m_context)); });
        return nothing;
    }));
}

JsContext::~JsContext()
{
    m_runReactions = {};
    JSGlobalContextRelease(m_context);
}

void JsContext::schedulePoll()
{
    if (kSetTimeLimit == nullptr)
        return; // ScriptHost ends an endless loop with its process
    const auto poll = [](JSContextRef, void *data) {
        auto *const self = static_cast<JsContext *>(data);
        self->schedulePoll();
        return self->m_mustStop();
    };
    kSetTimeLimit(JSContextGetGroup(m_context), kPollSeconds, poll, this);
}

JsValue JsContext::keep(Ref value)
{
    if (value == nullptr)
        return {};
    JSValueProtect(m_context, value);
    return {{value, [context = m_context](Ref kept) { JSValueUnprotect(context, kept); }}};
}

JsContext::Ref JsContext::toScript(const QVariant &value)
{
    switch (value.typeId()) {
    case QMetaType::Bool:
        return JSValueMakeBoolean(m_context, value.toBool());
    case QMetaType::Int:
    case QMetaType::Double:
        return JSValueMakeNumber(m_context, value.toDouble());
    case QMetaType::QString:
        return JSValueMakeString(m_context, jsString(value.toString()).get());
    case QMetaType::QStringList: {
        JSObjectRef list = JSObjectMakeArray(m_context, 0, nullptr, nullptr);
        unsigned index = 0;
        for (const QString &item : value.toStringList())
            JSObjectSetPropertyAtIndex(m_context, list, index++, toScript(item), nullptr);
        return list;
    }
    case QMetaType::QByteArray: {
        const QByteArray bytes = value.toByteArray();
        JSObjectRef array = JSObjectMakeTypedArray(
            m_context, kJSTypedArrayTypeUint8Array, size_t(bytes.size()), nullptr);
        Q_CHECK_PTR(array);
        void *const data = JSObjectGetTypedArrayBytesPtr(m_context, array, nullptr);
        std::ranges::copy(bytes, static_cast<char *>(data));
        return JSObjectGetTypedArrayBuffer(m_context, array, nullptr);
    }
    default:
        const Ref kept = value.value<JsValue>().handle.get();
        return kept != nullptr ? kept : JSValueMakeUndefined(m_context);
    }
}

QVariant JsContext::fromScript(Ref value, QMetaType type)
{
    if (type == QMetaType::fromType<JsValue>())
        return QVariant::fromValue(keep(value));
    if (value == nullptr || JSValueIsUndefined(m_context, value) || JSValueIsNull(m_context, value))
        return QVariant(type);
    switch (type.id()) {
    case QMetaType::Bool:
        return JSValueToBoolean(m_context, value);
    case QMetaType::Int:
        return JSValueToInt32(m_context, value, nullptr);
    case QMetaType::Double:
        return JSValueToNumber(m_context, value, nullptr);
    case QMetaType::QStringList:
        return toStrings(keep(value));
    case QMetaType::QByteArray: {
        JSObjectRef buffer = JSValueToObject(m_context, value, nullptr);
        return QByteArray(
            static_cast<const char *>(JSObjectGetArrayBufferBytesPtr(m_context, buffer, nullptr)),
            qsizetype(JSObjectGetArrayBufferByteLength(m_context, buffer, nullptr)));
    }
    default:
        Q_ASSERT(type.id() == QMetaType::QString);
        const JsString text(JSValueToStringCopy(m_context, value, nullptr), JSStringRelease);
        if (!text)
            return QString();
        return QString(
            reinterpret_cast<const QChar *>(JSStringGetCharactersPtr(text.get())),
            qsizetype(JSStringGetLength(text.get())));
    }
}

QStringList JsContext::toStrings(const JsValue &list)
{
    QStringList strings;
    if (!list.handle || !JSValueIsArray(m_context, list.handle.get()))
        return strings;
    JSObjectRef array = JSValueToObject(m_context, list.handle.get(), nullptr);
    const unsigned length = JSValueToUInt32(
        m_context, JSObjectGetProperty(m_context, array, jsString("length").get(), nullptr),
        nullptr);
    for (unsigned i = 0; i < std::min(length, kMaxListLength); ++i) {
        const Ref item = JSObjectGetPropertyAtIndex(m_context, array, i, nullptr);
        strings.append(fromScript(item, QMetaType::fromType<QString>()).toString());
    }
    return strings;
}

JsContext::Ref JsContext::makeFunction(Native native)
{
    static OpaqueJSClass *const callable = [] {
        JSClassDefinition definition = kJSClassDefinitionEmpty;
        definition.callAsFunction = [](JSContextRef, JSObjectRef function, JSObjectRef,
                                       size_t count, const Ref *values, Ref *thrown) {
            const auto &run = *static_cast<const Native *>(JSObjectGetPrivate(function));
            return run(QList<Ref>(values, values + count), thrown);
        };
        return JSClassCreate(&definition);
    }();
    return JSObjectMake(m_context, callable, &m_natives.emplace_back(std::move(native)));
}

JsContext::Ref
JsContext::invoke(QObject &object, int index, const QList<Ref> &arguments, Ref *thrown)
{
    const QMetaMethod method = object.metaObject()->method(index);
    QVariantList values(1); // the result, then the arguments
    if (method.returnType() != QMetaType::Void)
        values[0] = QVariant(method.returnMetaType());
    for (int i = 0; i < method.parameterCount(); ++i)
        values.append(fromScript(arguments.value(i), method.parameterMetaType(i)));
    QList<void *> pointers;
    for (QVariant &value : values)
        pointers.append(value.data());
    if (!m_mustStop())
        QMetaObject::metacall(&object, QMetaObject::InvokeMetaMethod, index, pointers.data());
    if (m_mustStop())
        raise(makeError("The script was stopped", {}));
    *thrown = std::exchange(m_raised, {}).handle.get();
    return toScript(values[0]);
}

void JsContext::expose(const QString &name, QObject &object)
{
    JSObjectRef methods = JSObjectMake(m_context, nullptr, nullptr);
    const QMetaObject &type = *object.metaObject();
    for (int i = type.methodOffset(); i < type.methodCount(); ++i) {
        JSObjectSetProperty(
            m_context, methods, jsString(QString::fromLatin1(type.method(i).name())).get(),
            makeFunction(std::bind_front(&JsContext::invoke, this, std::ref(object), i)),
            kJSPropertyAttributeNone, nullptr);
    }
    JSObjectSetProperty(
        m_context, JSContextGetGlobalObject(m_context), jsString(name).get(), methods,
        kJSPropertyAttributeDontEnum, nullptr);
}

bool JsContext::onUnhandledRejection(const JsValue &handler)
{
    if (kSetRejectionCallback == nullptr)
        return false;
    kSetRejectionCallback(
        m_context, JSValueToObject(m_context, handler.handle.get(), nullptr), nullptr);
    return true;
}

void JsContext::runTurn(const std::function<void()> &work)
{
    if (kLock == nullptr || kUnlock == nullptr)
        return work();
    runLocked(m_context, [&] {
        work();
        call(m_runReactions);
    });
}

Completion JsContext::evaluate(const QString &code, const QString &fileName)
{
    Ref thrown = nullptr;
    const Ref result = JSEvaluateScript(
        m_context, jsString(code).get(), nullptr, jsString(fileName).get(), 1, &thrown);
    return {keep(thrown != nullptr ? thrown : result), thrown != nullptr};
}

Completion JsContext::call(const JsValue &function, const QVariantList &arguments)
{
    QVarLengthArray<Ref, 8> values; // on the stack, where the garbage collector finds them
    Q_ASSERT(arguments.size() <= values.capacity());
    for (const QVariant &argument : arguments)
        values.append(toScript(argument));
    if (!function.handle)
        return {};
    Ref thrown = nullptr;
    const Ref result = JSObjectCallAsFunction(
        m_context, JSValueToObject(m_context, function.handle.get(), nullptr), nullptr,
        size_t(values.size()), values.data(), &thrown);
    return {keep(thrown != nullptr ? thrown : result), thrown != nullptr};
}

Completion JsContext::checkSyntax(const QString &code, const QString &fileName)
{
    Ref thrown = nullptr;
    JSCheckScriptSyntax(m_context, jsString(code).get(), jsString(fileName).get(), 1, &thrown);
    return {keep(thrown), thrown != nullptr};
}

JsValue JsContext::makeError(const QString &message, const QString &code)
{
    const Ref text = toScript(message);
    JSObjectRef error = JSObjectMakeError(m_context, 1, &text, nullptr);
    if (error != nullptr) // the engine may be terminating
        JSObjectSetProperty(
            m_context, error, jsString("code").get(), toScript(code), kJSPropertyAttributeNone,
            nullptr);
    return keep(error);
}

} // namespace qd::scripting
