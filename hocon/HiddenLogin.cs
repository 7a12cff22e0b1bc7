using System.Text.RegularExpressions;

namespace Hocon;

/// <summary>
/// Redacts credentials in URLs and connection strings so that they can be included in error messages. For example,
/// <c>https://ann:secret@host</c> becomes <c>https://***@host</c>.
/// </summary>
public static partial class HiddenLogin
{
    public static string In(string text)
    {
        if (text.Contains("password=", StringComparison.OrdinalIgnoreCase))
        {
            text = PasswordParameterRegex().Replace(text, "***");
        }

        return text.Contains('@', StringComparison.Ordinal)
            ? UpToLastAtSignRegex().Replace(text, word => UserInfoRegex().Replace(word.Value, "***@"))
            : text;
    }

    /// <summary>
    /// Matches a word up to its last @, including the preceding delimiter. <see cref="UserInfoRegex"/> takes quadratic time unless its
    /// input ends with an @.
    /// </summary>
    [GeneratedRegex("""(^|[\s"])[^\s"]*@""")]
    private static partial Regex UpToLastAtSignRegex();

    /// <summary>
    /// Matches user info after <c>//</c> or at the start of a quoted value, up to the last @. A password can contain any character except
    /// whitespace and double quotes. A user name without a password is treated as a token in HTTP URLs, but not in actor addresses such as
    /// <c>akka.tcp://system@host</c>.
    /// </summary>
    [GeneratedRegex(
        """(?<=//)[^\s"'/?#:@]*:[^\s"]*@|(?<=postgres(ql)?://)[^\s"/]*:[^\s"]*@|(?<=https?://)[^\s"'/?#]*@|(?<=")[^\s"/@:]+:(?!//)[^\s"]*@""")]
    private static partial Regex UserInfoRegex();

    /// <summary>Matches a password in a query string, a libpq keyword/value string or a .NET connection string.</summary>
    [GeneratedRegex("""(?<=password=)('[^']*'|[^\s&;"]+)""", RegexOptions.IgnoreCase)]
    private static partial Regex PasswordParameterRegex();
}
