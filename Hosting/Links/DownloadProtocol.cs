using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Serves one HTTP/1.1 GET request per connection, with limits on concurrency, size and duration. It is separate from the web server, so
/// that no other route is reachable on the agent port.
/// </summary>
internal sealed partial class DownloadProtocol(Action<string> onRejected)
{
    private const int MaxRequestSize = 4 << 10;
    private const int MaxConnections = 128;
    private const int MaxConnectionsPerAddress = 64;
    private const int MaxTransfers = 8;
    private const int MaxTransfersPerAddress = 4;
    private const int DefaultHttpsPort = 443;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan TransferTimeout = TimeSpan.FromMinutes(10);

    private readonly HandshakeLimiter _connections = new(MaxConnections, MaxConnectionsPerAddress);
    private readonly HandshakeLimiter _transfers = new(MaxTransfers, MaxTransfersPerAddress);

    public async Task ServeAsync(LinkStream stream, IDownloadHandler handler, IPAddress remoteAddress)
    {
        if (!_connections.TryAcquire(remoteAddress))
        {
            onRejected($"Download request from {remoteAddress} rejected: too many concurrent requests");
            stream.Close();
            return;
        }

        try
        {
            await ExchangeAsync(stream.Stream, handler, remoteAddress).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or InvalidDataException or OperationCanceledException or ObjectDisposedException
            or UnauthorizedAccessException or UserError)
        {
            onRejected($"Download request from {remoteAddress} failed: {(e is OperationCanceledException ? "timed out" : e.Message)}");
        }
        finally
        {
            _connections.Release(remoteAddress);
            stream.Close();
        }
    }

    private async Task ExchangeAsync(Stream stream, IDownloadHandler handler, IPAddress remoteAddress)
    {
        using var timeoutSource = new CancellationTokenSource(RequestTimeout);
        var response = new DownloadResponse(HttpStatusCode.BadRequest, "expected a GET request with a Host header\n");
        var request = RequestRegex().Match(await ReadHeadersAsync(stream, timeoutSource.Token).ConfigureAwait(false));
        if (request.Success && HostPort.TryParse(request.Groups["host"].Value, DefaultHttpsPort, out var host, out _))
        {
            response = await handler.HandleRequestAsync(host, request.Groups["path"].Value).ConfigureAwait(false);
        }

        if (response.RejectionReason is { } reason)
        {
            onRejected($"Download request from {remoteAddress} rejected: {reason}");
        }

        if (response.FilePath is { } path)
        {
            if (await TrySendFileAsync(stream, path, remoteAddress).ConfigureAwait(false))
            {
                return;
            }

            response = new DownloadResponse(HttpStatusCode.ServiceUnavailable, "Waiting for other hosts to finish downloading\n");
        }

        var body = Encoding.UTF8.GetBytes(response.Text);
        byte[] message = [.. FormatHeaders(response.Status, "text/plain; charset=utf-8", body.Length), .. body];
        await stream.WriteAsync(message, timeoutSource.Token).ConfigureAwait(false);
    }

    /// <returns>False if too many transfers are in progress.</returns>
    private async Task<bool> TrySendFileAsync(Stream stream, string path, IPAddress remoteAddress)
    {
        if (!_transfers.TryAcquire(remoteAddress))
        {
            return false;
        }

        try
        {
            using var timeoutSource = new CancellationTokenSource(TransferTimeout);
            using var file = File.OpenRead(path);
            await stream.WriteAsync(FormatHeaders(HttpStatusCode.OK, "application/octet-stream", file.Length), timeoutSource.Token)
                .ConfigureAwait(false);
            await file.CopyToAsync(stream, timeoutSource.Token).ConfigureAwait(false);

            // The socket can buffer several megabytes, so the transfer counts toward the limit until the client disconnects.
            _ = await stream.ReadAsync(new byte[1], timeoutSource.Token).ConfigureAwait(false);
            return true;
        }
        finally
        {
            _transfers.Release(remoteAddress);
        }
    }

    private static async Task<string> ReadHeadersAsync(Stream stream, CancellationToken cancellationToken)
    {
        var buffer = new byte[MaxRequestSize];
        var length = 0;
        while (buffer.AsSpan(0, length).IndexOf("\r\n\r\n"u8) < 0)
        {
            if (length == buffer.Length)
            {
                throw new InvalidDataException($"the request exceeds {MaxRequestSize} bytes");
            }

            length += await stream.ReadAtLeastAsync(buffer.AsMemory(length), 1, cancellationToken: cancellationToken).ConfigureAwait(false);
        }

        return Encoding.Latin1.GetString(buffer, 0, length);
    }

    private static byte[] FormatHeaders(HttpStatusCode status, string contentType, long length) => Encoding.ASCII.GetBytes(
        $"HTTP/1.1 {(int)status} {status}\r\nContent-Type: {contentType}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n");

    [GeneratedRegex(@"\AGET (?<path>/\S*) HTTP/1\.1\r\n([^\r\n]+\r\n)*?(?i:Host): *(?<host>[A-Za-z0-9_.:\[\]-]+)\r\n")]
    private static partial Regex RequestRegex();
}
