using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace ClusterMonitor.Seed.Web;

/// <summary>Answers requests that fail with an error in words, and logs errors of the seed itself.</summary>
internal sealed class ErrorMiddleware(Action<string> warn)
{
    public static Task SendAsync(HttpContext http, int status, string text)
    {
        http.Response.StatusCode = status;
        return CompressedResponse.Of(new ErrorDto(text)).SendAsync(http);
    }

    public async Task GuardAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            await next(http).ConfigureAwait(false);
            if (http.Response is { HasStarted: false, StatusCode: >= 400 and var status, ContentLength: null })
            {
                // Routing refuses an unknown address or method without a word.
                var why = $"{ReasonPhrases.GetReasonPhrase(status)}: {http.Request.Method} {http.Request.Path}";
                await SendAsync(http, status, why).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client closed the connection.
        }
        catch (Exception e) when (!http.Response.HasStarted)
        {
            var (status, text) = e switch
            {
                BadHttpRequestException refused => (refused.StatusCode, refused.Message),
                AskTimeoutException => (StatusCodes.Status503ServiceUnavailable, "the seed is busy; ask again"),
                _ => (StatusCodes.Status500InternalServerError, "the seed failed to answer; its log has the reason"),
            };
            if (status == StatusCodes.Status500InternalServerError)
            {
                warn($"{http.Request.Method} {http.Request.Path} failed: {e}");
            }

            http.Response.Headers.ETag = default;
            http.Response.Headers.CacheControl = default;
            await SendAsync(http, status, text).ConfigureAwait(false);
        }
    }
}
