using System.Net.Security;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>A connection for a line-based protocol that can be upgraded to TLS.</summary>
internal sealed class MailConnection : IAsyncDisposable
{
    /// <summary>Limits all responses together. A greeting and a list of capabilities take less than 2 KiB.</summary>
    private const int MaxReceivedBytes = 64 * 1024;

    private static readonly TimeSpan QuitTimeout = TimeSpan.FromSeconds(1);

    private readonly ProbeTlsClient _tlsClient;
    private readonly string _host;
    private readonly ProbeContext _context;
    private readonly byte[] _buffer = new byte[1024];
    private Memory<byte> _unread;
    private Stream _stream;
    private int _receivedBytes;

    private MailConnection(Socket socket, ProbeTlsClient tlsClient, string host, ProbeContext context)
    {
        _tlsClient = tlsClient;
        _host = host;
        _context = context;
        LocalAddress = ((IPEndPoint)socket.LocalEndPoint!).Address;
        _stream = new NetworkStream(socket, ownsSocket: true);
    }

    public IPAddress LocalAddress { get; }

    /// <summary>Connects to the target and, if the check uses implicit TLS, completes the handshake.</summary>
    public static async Task<MailConnection> OpenAsync(ProbeDialer dialer, ProbeContext context)
    {
        var (host, port) = TcpProber.ParseTarget(context);
        var socket = await dialer.ConnectAsync(host, port, context).ConfigureAwait(false);
        var connection = new MailConnection(socket, dialer.TlsClient, host, context);
        if (context.Task.TlsMode == TlsMode.Implicit)
        {
            // A failed handshake closes the socket.
            await connection.StartTlsAsync().ConfigureAwait(false);
        }

        return connection;
    }

    public async Task StartTlsAsync()
    {
        // Plaintext that follows the response to STARTTLS must not be taken for a protected response (RFC 9051, section 6.2.1).
        _unread = default;
        _stream = await _tlsClient.AuthenticateAsync(_stream, _host, _context).ConfigureAwait(false);
    }

    public ValueTask WriteLineAsync(string line) => _stream.WriteAsync(Encoding.ASCII.GetBytes(line + "\r\n"), _context.TimeoutToken);

    public async Task<string> ReadLineAsync()
    {
        using var line = new MemoryStream();
        int end;
        while ((end = _unread.Span.IndexOf((byte)'\n')) < 0)
        {
            line.Write(_unread.Span);
            _unread = _buffer.AsMemory(0, await _stream.ReadAsync(_buffer, _context.TimeoutToken).ConfigureAwait(false));
            _receivedBytes += _unread.Length;
            if (_unread.IsEmpty || _receivedBytes > MaxReceivedBytes)
            {
                throw new IOException(_unread.IsEmpty ? "connection closed" : $"response exceeds {MaxReceivedBytes / 1024} KiB");
            }
        }

        line.Write(_unread.Span[..end]);
        _unread = _unread[(end + 1)..];
        return Encoding.UTF8.GetString(line.ToArray()).TrimEnd('\r');
    }

    /// <summary>Creates the error for a response that rejects the current step.</summary>
    public CheckException CreateError(string response) =>
        CheckException.Failed($"{_context.CurrentStep} failed: server responded with \"{response}\"");

    /// <summary>Ends the session, so that the server does not log a lost connection. This does not affect the result.</summary>
    public async Task QuitAsync(string command)
    {
        _context.Result.Phases.TotalUs = _context.ElapsedUs;
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(_context.TimeoutToken);
        timeoutSource.CancelAfter(QuitTimeout);
        try
        {
            await WriteLineAsync(command).ConfigureAwait(false);
            _ = await _stream.ReadAsync(_buffer, timeoutSource.Token).ConfigureAwait(false);
            if (_stream is SslStream tls)
            {
                await ProbeTlsClient.ShutdownAsync(tls).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // Some servers close the connection without a response.
        }
    }

    public ValueTask DisposeAsync() => _stream.DisposeAsync();
}
