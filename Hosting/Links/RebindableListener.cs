namespace ClusterMonitor.Hosting.Links;

/// <summary>A listener that can be rebound to another local address on the same port.</summary>
internal sealed class RebindableListener : IDisposable
{
    private readonly Lock _lock = new();
    private readonly LinkSettings _settings;
    private readonly Func<LinkSettings, LinkListener> _bind;
    private LinkListener? _listener;
    private Func<LinkListener, Task>? _accept;
    private bool _isDisposed;

    /// <exception cref="UserError">The port is not available.</exception>
    public RebindableListener(LinkSettings settings, Func<LinkSettings, LinkListener> bind)
    {
        _bind = bind;
        _listener = bind(settings);
        _settings = settings with { Port = _listener.Port };
    }

    public int Port => _settings.Port;

    /// <summary>Gets the listener, or null during a rebind and after disposal.</summary>
    public LinkListener? Current => _isDisposed ? null : _listener;

    /// <param name="accept">The accept loop. Invoked for the current listener and again after each rebind.</param>
    public void Start(Func<LinkListener, Task> accept)
    {
        lock (_lock)
        {
            _accept = accept;
            _ = accept(_listener!);
        }
    }

    /// <exception cref="UserError">The port is unavailable on that address. The listener reverts to the configured address.</exception>
    public void Rebind(string host)
    {
        lock (_lock)
        {
            if (_isDisposed || _listener?.Host == host)
            {
                return;
            }

            // Close the old listener first, because Linux does not allow wildcard and specific addresses to listen on the same port.
            _listener?.Dispose();
            _listener = null;
            try
            {
                Listen(host);
            }
            catch (UserError) when (host != _settings.Host)
            {
                Listen(_settings.Host);
                throw;
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _listener?.Dispose();
        }
    }

    private void Listen(string host)
    {
        _listener = _bind(_settings with { Host = host });
        _ = _accept?.Invoke(_listener);
    }
}
