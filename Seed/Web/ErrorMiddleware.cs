using ClusterMonitor.Seed.Web.Endpoints;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web;

/// <summary>Converts failed requests to JSON errors, or error pages for browsers, and logs internal server errors.</summary>
internal sealed class ErrorMiddleware(ILogger logger)
{
    /// <summary>The <see cref="Exception.Data"/> key that holds the path of the invalid request body field.</summary>
    public const string FieldKey = "field";

    /// <summary>The <see cref="Exception.Data"/> key that holds <see cref="ErrorDto.Detail"/>.</summary>
    public const string DetailKey = "detail";

    public static Task WriteErrorAsync(HttpContext context, int statusCode, string message, string? field = null, string? detail = null)
    {
        if (PrometheusEndpoints.Handles(context.Request))
        {
            return PrometheusEndpoints.WriteErrorAsync(context, statusCode, message);
        }

        if (ErrorPage.IsAcceptedBy(context.Request))
        {
            return ErrorPage.SendAsync(context, statusCode, message);
        }

        context.Response.StatusCode = statusCode;
        return CompressedResponse.FromJson(new ErrorDto(message, field, detail)).SendAsync(context);
    }

    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context).ConfigureAwait(false);
            if (context.Response is { HasStarted: false, StatusCode: >= 400 and var statusCode, ContentLength: null })
            {
                // Routing rejects unknown paths and methods with an empty body.
                var reason = $"{ReasonPhrases.GetReasonPhrase(statusCode)}: {context.Request.Method} {context.Request.Path}";
                await WriteErrorAsync(context, statusCode, reason + GetMethodHint(context)).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client closed the connection.
        }
        catch (Exception e) when (!context.Response.HasStarted)
        {
            var (statusCode, message) = e switch
            {
                BadHttpRequestException badRequest => (badRequest.StatusCode, badRequest.Message),
                AskTimeoutException => (StatusCodes.Status503ServiceUnavailable, "the seed is busy; try again later"),
                OutOfMemoryException => (StatusCodes.Status503ServiceUnavailable, Storage.DatabaseErrors.OutOfMemoryMessage),
                _ => (StatusCodes.Status500InternalServerError, "internal server error; see the seed log"),
            };
            if (statusCode == StatusCodes.Status500InternalServerError)
            {
                logger.LogError(e, "{Method} {Path} failed", context.Request.Method, context.Request.Path);
            }

            context.Response.Headers.ETag = default;
            context.Response.Headers.CacheControl = default;
            await WriteErrorAsync(context, statusCode, message, e.Data[FieldKey] as string, e.Data[DetailKey] as string)
                .ConfigureAwait(false);
        }
    }

    private static string GetMethodHint(HttpContext context) =>
        context.Response.StatusCode == StatusCodes.Status405MethodNotAllowed && context.Request.Path.StartsWithSegments("/api/v1/config")
            ? "; use PUT or DELETE /api/v1/config/KIND/NAME to change an entry"
            : "";
}
