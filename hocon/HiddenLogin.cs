using System.Text.RegularExpressions;

namespace Hocon;

/// <summary>
/// Cuts logins out of addresses: <c>https://ann:secret@host</c> becomes <c>https://***@host</c>, so that an error can show what it is
/// about.
/// </summary>
public static partial class HiddenLogin
{
    public static string In(string text)
    {
        text = text.Contains("password=", StringComparison.OrdinalIgnoreCase) ? PasswordParameter().Replace(text, "***") : text;
        return text.Contains('@', StringComparison.Ordinal) ? Login().Replace(text, "***@") : text;
    }

    /// <summary>
    /// After <c>//</c>, or at the start of a quoted value. A password may contain any character except blanks and double quotes. It ends
    /// at the last @. A name alone is a token in web addresses, and no secret in those of actors: <c>akka.tcp://system@host</c>.
    /// </summary>
    [GeneratedRegex(
        """(?<=//)[^\s"'/?#:@]*:[^\s"]*@|(?<=postgres(ql)?://)[^\s"/]*:[^\s"]*@|(?<=https?://)[^\s"'/?#]*@|(?<=")[^\s"/@:]+:(?!//)[^\s"]*@""")]
    private static partial Regex Login();

    /// <summary>In a query string, in libpq's keyword form, or in a .NET connection string.</summary>
    [GeneratedRegex("""(?<=password=)('[^']*'|[^\s&;"]+)""", RegexOptions.IgnoreCase)]
    private static partial Regex PasswordParameter();
}
