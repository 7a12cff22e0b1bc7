using System.Reflection;
using System.Reflection.Emit;

namespace ClusterMonitor.Seed.Tests;

/// <summary>
/// Verifies that enum member names such as "ExpectedOff" are never formatted into user-facing text. The test inspects IL because source
/// code such as <c>$"{state}"</c> does not reveal the type.
/// </summary>
public sealed class EnumFormattingTests
{
    private const BindingFlags DeclaredMembers = BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Static
        | BindingFlags.Public
        | BindingFlags.NonPublic;

    private static readonly Dictionary<short, OpCode> OpCodesByValue =
        typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    [Theory]
    [InlineData("Seed")]
    [InlineData("Tui")]
    [InlineData("NodeAgent")]
    [InlineData("ClusterMonitor.Hosting")]
    [InlineData("ClusterMonitor.Messages")]
    [InlineData("Hocon")]
    public void No_method_formats_an_enum_member_name(string assembly) =>
        Assert.Empty(Assembly
            .Load(assembly)
            .GetTypes()
            .SelectMany(type => type.GetMethods(DeclaredMembers))
            .Where(FormatsEnumName)
            .Select(m => $"{m.DeclaringType}.{m.Name}"));

    [Fact]
    public void Detects_enum_interpolation_and_ToString_calls() =>
        Assert.Equal(
            [nameof(FormatWithInterpolation), nameof(FormatWithToString)],
            GetType().GetMethods(DeclaredMembers).Where(FormatsEnumName).Select(m => m.Name).Order(StringComparer.Ordinal));

    private enum SampleEnum
    {
        Good,
    }

    private static string FormatWithInterpolation(SampleEnum value) => $"in a {value} mood";

    private static string FormatWithToString(SampleEnum value) => value.ToString();

    private static bool FormatsEnumName(MethodInfo method) =>
        method.Name != "PrintMembers" // Generated for records
        && method.GetMethodBody()?.GetILAsByteArray() is { } code
        && ReadTokens(code).Any(t => t.Code == OpCodes.Call ? IsInterpolation(method, t.Token) : IsToString(method, t.Token, t.Next));

    private static bool IsInterpolation(MethodInfo method, int token) =>
        token >> 24 == 0x2b // MethodSpec, ECMA-335 II.22.29
        && Resolve(method, token) is MethodInfo { Name: "AppendFormatted" } callee && IsProductEnum(callee.GetGenericArguments()[0]);

    private static bool IsToString(MethodInfo method, int token, int next) =>
        Resolve(method, token) is Type type && IsProductEnum(type) && Resolve(method, next) is MethodInfo { Name: "ToString" };

    private static bool IsProductEnum(Type type) =>
        type.IsEnum && type.Namespace?.StartsWith("ClusterMonitor", StringComparison.Ordinal) == true;

    private static MemberInfo? Resolve(MethodInfo method, int token) =>
        method.Module.ResolveMember(token, method.DeclaringType!.GetGenericArguments(), method.GetGenericArguments());

    /// <summary>
    /// Returns the metadata tokens of <c>call</c> instructions, and of <c>constrained.</c> prefixes together with the call that follows.
    /// </summary>
    private static IEnumerable<(OpCode Code, int Token, int Next)> ReadTokens(byte[] il)
    {
        for (var offset = 0; offset < il.Length;)
        {
            var code = OpCodesByValue[il[offset] == 0xfe ? (short)(0xfe00 | il[offset + 1]) : il[offset]];
            offset += code.Size;
            if (code == OpCodes.Call || code == OpCodes.Constrained)
            {
                yield return (code, BitConverter.ToInt32(il, offset),
                    code == OpCodes.Constrained ? BitConverter.ToInt32(il, offset + 5) : 0);
            }

            offset += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(il, offset)),
                _ => 4,
            };
        }
    }
}
