package io.github.sessnode.spring;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.boot.web.servlet.DelegatingFilterProxyRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.session.security.web.authentication.SpringSessionRememberMeServices;
import org.springframework.session.web.http.CookieSerializer;
import org.springframework.session.web.http.DefaultCookieSerializer;
import org.springframework.util.ClassUtils;

/**
 * Registers Spring Session's filter and applies the cookie properties if Boot does not. Boot 4 does so only with its module
 * spring-boot-session, on which this jar cannot depend because it breaks Boot 3.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnMissingClass({SessnodeAutoConfiguration.BOOT_3_SESSIONS, SessnodeAutoConfiguration.BOOT_4_SESSIONS})
class ServletDefaults {
    @Bean
    DelegatingFilterProxyRegistrationBean sessionRepositoryFilterRegistration(Environment environment) {
        SessionSettings settings = SessionSettings.of(environment);
        var registration = new DelegatingFilterProxyRegistrationBean("springSessionRepositoryFilter");
        registration.setDispatcherTypes(settings.dispatcherTypes());
        registration.setOrder(settings.filterOrder());
        return registration;
    }

    @Bean
    @ConditionalOnMissingBean(CookieSerializer.class)
    DefaultCookieSerializer cookieSerializer(Environment environment) {
        Cookie cookie = Binder.get(environment).bindOrCreate("server.servlet.session.cookie", Cookie.class);
        var serializer = new DefaultCookieSerializer();
        Optional.ofNullable(cookie.name()).ifPresent(serializer::setCookieName);
        Optional.ofNullable(cookie.domain()).ifPresent(serializer::setDomainName);
        Optional.ofNullable(cookie.path()).ifPresent(serializer::setCookiePath);
        Optional.ofNullable(cookie.httpOnly()).ifPresent(serializer::setUseHttpOnlyCookie);
        Optional.ofNullable(cookie.secure()).ifPresent(serializer::setUseSecureCookie);
        Optional.ofNullable(cookie.partitioned()).ifPresent(serializer::setPartitioned);
        Optional.ofNullable(cookie.maxAge()).ifPresent(age -> serializer.setCookieMaxAge(Math.toIntExact(age.toSeconds())));
        Optional.ofNullable(cookie.sameSite()).ifPresent(sameSite -> serializer.setSameSite(sameSite.attribute));
        if (ClassUtils.isPresent("org.springframework.security.web.authentication.RememberMeServices", getClass().getClassLoader())) {
            serializer.setRememberMeRequestAttribute(SpringSessionRememberMeServices.REMEMBER_ME_LOGIN_ATTR);
        }
        return serializer;
    }

    /** Boot's properties of the same names; null if not set. */
    record Cookie(String name, String domain, String path, Boolean httpOnly, Boolean secure, Boolean partitioned,
            @DurationUnit(ChronoUnit.SECONDS) Duration maxAge, SameSite sameSite) {
    }

    enum SameSite {
        OMITTED(null), NONE("None"), LAX("Lax"), STRICT("Strict");

        private final String attribute;

        SameSite(String attribute) {
            this.attribute = attribute;
        }
    }
}
