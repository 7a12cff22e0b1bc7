using System.Diagnostics;
using System.Reflection;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.Architecture.Tests;

public sealed class BannedSymbolTests
{
    /// <summary>A new version of .NET can add overloads, which the analyzer would not report.</summary>
    [Fact]
    public void Every_method_that_starts_a_process_is_banned()
    {
        var banned = Repository.Read("BannedSymbols.txt").Split('\n').Select(line => line.Split(';')[0]).ToHashSet();

        Violations.AssertNone(
            from type in new[] { typeof(Process), typeof(SafeProcessHandle) }
            from method in type.GetMethods()
            where method.Name.StartsWith("Start", StringComparison.Ordinal) || method.Name.StartsWith("Run", StringComparison.Ordinal)
            where !banned.Contains(GetDocumentationId(method))
            select $"BannedSymbols.txt lacks {GetDocumentationId(method)}");
    }

    private static string GetDocumentationId(MethodInfo method)
    {
        var parameters = string.Join(',', method.GetParameters().Select(parameter => FormatType(parameter.ParameterType)));
        return $"M:{method.DeclaringType}.{method.Name}" + (parameters.Length > 0 ? $"({parameters})" : "");
    }

    private static string FormatType(Type type) => type.IsGenericType
        ? $"{type.Namespace}.{type.Name.Split('`')[0]}{{{string.Join(',', type.GetGenericArguments().Select(FormatType))}}}"
        : $"{type}";
}
