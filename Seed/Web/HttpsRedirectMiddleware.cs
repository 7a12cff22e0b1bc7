using System.IO.Pipelines;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Connections;

namespace ClusterMonitor.Seed.Web;

/// <summary>
/// Handles plaintext HTTP on a TLS port. Clients on the same host are served, so that enabling TLS breaks no local script. A remote browser
/// is redirected to HTTPS. Any other client gets an error, because scripts such as <c>curl -f</c> treat a redirect as success.
/// </summary>
internal static partial class HttpsRedirectMiddleware
{
    private const byte TlsHandshakeRecordType = 22; // Defined in RFC 8446, section 5.1.
    private const int MaxRequestBytes = 4 << 10;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <param name="serveTls">Performs the TLS handshake and then serves HTTP.</param>
    /// <param name="servePlaintext">Serves HTTP without TLS.</param>
    public static async Task OnConnectionAsync(ConnectionContext connection, ConnectionDelegate serveTls, ConnectionDelegate servePlaintext)
    {
        var next = serveTls;
        using (var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed))
        {
            timeoutSource.CancelAfter(Timeout);
            var input = connection.Transport.Input;
            var output = connection.Transport.Output;
            try
            {
                var request = await PeekPlaintextRequestAsync(input, timeoutSource.Token).ConfigureAwait(false);
                if (request is not null && IsLoopback(connection.RemoteEndPoint))
                {
                    next = servePlaintext;
                }
                else if (request is not null)
                {
                    await output.WriteAsync(Encoding.Latin1.GetBytes(BuildResponse(request)), timeoutSource.Token).ConfigureAwait(false);

                    // Drain the input, because closing the connection while the browser is still sending would discard the response.
                    await input.CopyToAsync(Stream.Null, timeoutSource.Token).ConfigureAwait(false);
                    return;
                }
            }
            catch (Exception e) when (e is OperationCanceledException or IOException)
            {
                // The client timed out or disconnected.
                return;
            }
        }

        await next(connection).ConfigureAwait(false);
    }

    private static bool IsLoopback(EndPoint? endpoint) => endpoint is IPEndPoint { Address: var address }
        && IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    /// <summary>Returns the start of a plaintext request, or null for a TLS handshake or empty input. The input is not consumed.</summary>
    private static async Task<string?> PeekPlaintextRequestAsync(PipeReader input, CancellationToken cancellationToken)
    {
        var buffer = (await input.ReadAsync(cancellationToken).ConfigureAwait(false)).Buffer;
        var request = buffer.IsEmpty || buffer.FirstSpan[0] == TlsHandshakeRecordType ? null
            : Encoding.Latin1.GetString(buffer.Slice(0, Math.Min(buffer.Length, MaxRequestBytes)));
        input.AdvanceTo(buffer.Start);
        return request;
    }

    private static string BuildResponse(string request)
    {
        const string body = "This port requires HTTPS. Use an https:// URL.\n";
        var (status, location) = RequestRegex().Match(request) is { Success: true } match && AcceptsHtmlRegex().IsMatch(request)
            ? ("307 Temporary Redirect", $"Location: https://{match.Groups["host"].Value}{match.Groups["path"].Value}\r\n")
            : ("400 Bad Request", "");
        return $"HTTP/1.1 {status}\r\n{location}Content-Type: text/plain\r\nContent-Length: {body.Length}\r\n"
            + $"Connection: close\r\n\r\n{body}";
    }

    [GeneratedRegex(
        @"^(GET|HEAD) (?<path>/[!-~]*) HTTP/1\.[01]\r\n([^\r\n]+\r\n)*?host:[ \t]*(?<host>[a-z0-9.:[\]-]+)[ \t]*\r\n",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex RequestRegex();

    [GeneratedRegex(@"\r\naccept:[ \t]*text/html,", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex AcceptsHtmlRegex();
}
