using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ClusterMonitor.TestKit;

/// <summary>A loopback TCP server that runs a test-supplied script for each connection.</summary>
public sealed class ScriptedServer : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Func<ScriptedConnection, Task> _script;
    private readonly CancellationTokenSource _shutdown = new();
    private readonly List<Task> _connectionTasks = [];
    private readonly Task _acceptLoop;

    public ScriptedServer(Func<ScriptedConnection, Task> script)
    {
        _script = script;
        _listener.Start();
        _acceptLoop = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public int ConnectionCount { get; private set; }

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync();
        _listener.Stop();
        await _acceptLoop;
        await Task.WhenAll(_connectionTasks);
        _shutdown.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                var client = await _listener.AcceptTcpClientAsync(_shutdown.Token);
                _connectionTasks.Add(HandleConnectionAsync(client, ++ConnectionCount));
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or InvalidOperationException)
        {
            // Expected when the server is disposed.
        }
    }

    private async Task HandleConnectionAsync(TcpClient client, int connectionNumber)
    {
        using var ownedClient = client;
        try
        {
            await _script(new ScriptedConnection(client.GetStream(), connectionNumber, _shutdown.Token));
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The client disconnected or the server was disposed.
        }
    }

    public sealed class ScriptedConnection(Stream stream, int connectionNumber, CancellationToken cancellationToken)
    {
        private readonly StreamReader _reader = new(stream, new UTF8Encoding(false));

        public int ConnectionNumber => connectionNumber;

        public async Task<string> ReceiveAsync() =>
            await _reader.ReadLineAsync(cancellationToken) ?? throw new IOException("The client closed the connection.");

        /// <summary>Reads a body whose length is given in UTF-8 bytes.</summary>
        public async Task<string> ReceiveAsync(int length)
        {
            var (text, buffer) = (new StringBuilder(), new char[1]);
            while (length > 0)
            {
                if (await _reader.ReadAsync(buffer, cancellationToken) != 1)
                {
                    throw new IOException("The client closed the connection.");
                }

                text.Append(buffer);
                length -= buffer[0] < 0x80 ? 1 : buffer[0] < 0x800 || char.IsSurrogate(buffer[0]) ? 2 : 3;
            }

            return text.ToString();
        }

        public async Task SendAsync(string text) => await stream.WriteAsync(Encoding.UTF8.GetBytes(text), cancellationToken);

        public async Task PerformTlsHandshakeAsync(X509Certificate2 certificate)
        {
            await using var tls = new SslStream(stream, leaveInnerStreamOpen: true);
            try
            {
                await tls.AuthenticateAsServerAsync(
                    new SslServerAuthenticationOptions { ServerCertificate = certificate }, cancellationToken);
            }
            catch (AuthenticationException e)
            {
                throw new IOException("the client rejected the handshake", e);
            }
        }

        public Task StallAsync() => Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
    }
}
