using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web;

/// <summary>Answers load balancers and containers at <c>/ready</c>.</summary>
internal sealed class Readiness(ICanTell door)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    /// <summary>Adds the address. Probes can neither sign in nor always encrypt, and the answer names nothing.</summary>
    public void Map(WebApplication app) => app.MapGet("/ready", AnswerAsync).WithMetadata(new AllowAnonymousMetadata { Unencrypted = true });

    private async Task AnswerAsync(HttpContext http)
    {
        var problem = await ProblemAsync(http.RequestAborted).ConfigureAwait(false);
        http.Response.StatusCode = problem is null ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        http.Response.ContentType = "text/plain; charset=utf-8";
        http.Response.Headers.CacheControl = "no-store";
        await http.Response.WriteAsync((problem ?? "ready") + "\n", http.RequestAborted).ConfigureAwait(false);
    }

    private async Task<string?> ProblemAsync(CancellationToken cancelled)
    {
        try
        {
            var journal = await door.Ask<JournalWritable>(new ReadyQuery(), s_patience, cancelled).ConfigureAwait(false);
            return journal.Now ? null : "The seed can't write its journal; its log has the reason.";
        }
        catch (AskTimeoutException)
        {
            return "The seed takes no agents: it is starting, stopping or overloaded.";
        }
    }
}
