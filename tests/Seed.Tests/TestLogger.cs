using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ClusterMonitor.Seed.Tests;

/// <summary>Passes each formatted message, followed by its exception if there is one, to a callback.</summary>
internal sealed class TestLogger<T>(Action<string> write) : ILogger<T>
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            write(exception is null ? formatter(state, null) : $"{formatter(state, exception)}: {exception}");
}
