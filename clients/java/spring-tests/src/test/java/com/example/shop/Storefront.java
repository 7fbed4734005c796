package com.example.shop;

import org.springframework.stereotype.Component;

/** A component without handlers, which the slice leaves out. */
@Component
class Storefront {

}
