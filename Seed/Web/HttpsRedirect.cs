using System.Buffers;
using System.IO.Pipelines;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Connections;

namespace ClusterMonitor.Seed.Web;

/// <summary>
/// Sends a browser that asks a port with TLS without encryption to the same address with https: without it, people who leave out
/// <c>https://</c> see an empty answer.
/// </summary>
internal static partial class HttpsRedirect
{
    private const byte TlsHandshake = 22; // RFC 8446, 5.1
    private const int LongestRequest = 4 << 10;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    /// <summary>Answers such a request, and leaves all others to <paramref name="next"/>.</summary>
    public static async Task AnswerAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        using (var patience = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed))
        {
            patience.CancelAfter(s_patience);
            var input = connection.Transport.Input;
            var output = connection.Transport.Output;
            try
            {
                if (await ReadAsync(input, patience.Token).ConfigureAwait(false) is { } request)
                {
                    await output.WriteAsync(Encoding.Latin1.GetBytes(Answer(request)), patience.Token).ConfigureAwait(false);

                    // A browser that still sends would lose the answer if the connection was closed at once.
                    await input.CopyToAsync(Stream.Null, patience.Token).ConfigureAwait(false);
                    return;
                }
            }
            catch (Exception e) when (e is OperationCanceledException or IOException)
            {
                // Silent for too long, or gone.
                return;
            }
        }

        await next(connection).ConfigureAwait(false);
    }

    /// <summary>The beginning of a request without encryption; null: it is something else, and still to be read.</summary>
    private static async Task<string?> ReadAsync(PipeReader input, CancellationToken patience)
    {
        var begin = (await input.ReadAsync(patience).ConfigureAwait(false)).Buffer;
        var request = begin.IsEmpty || begin.FirstSpan[0] == TlsHandshake ? null
            : Encoding.Latin1.GetString(begin.Slice(0, Math.Min(begin.Length, LongestRequest)));
        input.AdvanceTo(begin.Start);
        return request;
    }

    private static string Answer(string request)
    {
        const string text = "This port is encrypted: write https:// before its address.\n";
        var (status, location) = Asked().Match(request) is { Success: true } asked
            ? ("307 Temporary Redirect", $"Location: https://{asked.Groups["host"].Value}{asked.Groups["path"].Value}\r\n")
            : ("400 Bad Request", "");
        return $"HTTP/1.1 {status}\r\n{location}Content-Type: text/plain\r\nContent-Length: {text.Length}\r\n"
            + $"Connection: close\r\n\r\n{text}";
    }

    [GeneratedRegex(
        @"^(GET|HEAD) (?<path>/[!-~]*) HTTP/1\.[01]\r\n([^\r\n]+\r\n)*?host:[ \t]*(?<host>[a-z0-9.:[\]-]+)[ \t]*\r\n",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Asked();
}
